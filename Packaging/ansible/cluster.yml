# SPDX-License-Identifier: Apache-2.0
---
- name: Create or update the electd cluster
  hosts: electd
  become: true
  gather_facts: false
  roles:
    - electd
