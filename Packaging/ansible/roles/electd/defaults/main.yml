# SPDX-License-Identifier: Apache-2.0
#
# docs/ansible.adoc explains these variables. The name of the cluster, electd_cluster, has no default.
---
electd_group: electd
electd_package: ""
electd_settings: {}
electd_timeout: 5min

electd_role: voter
electd_address: ""

electd_create: false
electd_remove: []
electd_replace: {}
