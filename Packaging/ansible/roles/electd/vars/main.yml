# SPDX-License-Identifier: Apache-2.0
#
# Names for the results of the tasks. Ansible evaluates them at each use.
---
electd_suffix: "{{ '' if electd_instance == 'default' else '@' ~ electd_instance }}"
# An instance has the name of its cluster.
electd_name: "{{ electd_instance if electd_suffix else electd_cluster }}"

electd_inventory: "{{ groups[electd_group] }}"
electd_hosts: "{{ ansible_play_batch | map('extract', hostvars) | map(attribute='electd_host') | list }}"
electd_working: "{{ electd_hosts | selectattr('works') | map(attribute='name') | list }}"
electd_voters: "{{ electd_hosts | selectattr('role', 'eq', 'voter') | map(attribute='name') | list }}"

# The host that is asked about the cluster and makes its changes.
electd_contact: "{{ (electd_working + electd_voters + ansible_play_batch) | first }}"
electd_members: "{{ (electd_member_list.stdout | from_json).members | map(attribute='name') | list }}"

electd_is_reinstalled: "{{ inventory_hostname in electd_members and electd_host.needs_admission }}"
