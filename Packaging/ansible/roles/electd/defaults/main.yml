# SPDX-License-Identifier: Apache-2.0
#
# Packaging/ansible/README.md explains these variables. electd_cluster, the name of the default cluster, has no default.
---
electd_group: electd
electd_instance: default
electd_port: ""
electd_package: ""
electd_settings: {}
electd_timeout: 5min

electd_role: voter
electd_address: ""

electd_create: false
electd_remove: []
electd_replace: {}
