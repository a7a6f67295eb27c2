# SPDX-License-Identifier: Apache-2.0
---
- name: Look for the files of a member
  ansible.builtin.command: ls /etc/electd{{ electd_suffix }}/cluster.key /var/lib/electd{{ electd_suffix }}/record
  register: electd_files
  check_mode: false
  changed_when: false
  failed_when: electd_files.rc not in [0, 2]

- name: List the clusters of this host
  ansible.builtin.command: find /var/lib -maxdepth 2 -path '/var/lib/electd*/record' -printf '%h\n'
  register: electd_states
  check_mode: false
  changed_when: false

- name: Ask electd for its status
  ansible.builtin.command: electctl status --json
  register: electd_status
  when: electd_files.stdout | length > 0
  check_mode: false
  changed_when: false
  failed_when: false

- name: Note the state of this host
  vars:
    electd_reply: "{{ electd_status.stdout | default('{}', true) | from_json }}"
    # A host always reaches itself, so an entry that it does not reach belongs to a former identity.
    electd_is_member: >-
      {{ inventory_hostname in electd_reply.members | default([]) | selectattr('reachable') | map(attribute='name') }}
  ansible.builtin.set_fact:
    electd_host:
      name: "{{ inventory_hostname }}"
      role: "{{ electd_role }}"
      options: >-
        --name {{ inventory_hostname | quote }} {{ '--address ' ~ electd_address | quote if electd_address else '' }}
        {{ '--port ' ~ electd_port | quote if electd_port else '' }}
      member_name: "{{ electd_reply['self'] | default(inventory_hostname) }}"
      cluster: "{{ electd_reply.cluster | default(electd_name) }}"
      cluster_id: "{{ electd_reply.cluster_id | default('') }}"
      instances: "{{ electd_states.stdout_lines | map('regex_replace', '^/var/lib/electd@?', '') | map('default', 'default', true) | list }}"
      has_files: "{{ electd_files.stdout != '' }}"
      works: "{{ electd_is_member and electd_status.rc == 0 }}"
      needs_admission: "{{ 'record' not in electd_files.stdout or (electd_reply != {} and not electd_is_member) }}"

- name: Check that the hosts belong to this cluster only
  ansible.builtin.assert:
    that:
      - electd_hosts | rejectattr('cluster', 'eq', electd_name) | list == []
      - electd_hosts | map(attribute='cluster_id') | select | unique | list | length <= 1
      - electd_hosts | map(attribute='member_name') | list == ansible_play_batch
    fail_msg: >-
      The hosts are not all in one cluster called {{ electd_name }}, under their names in the inventory.
      Compare 'electctl status' on them.
    quiet: true
