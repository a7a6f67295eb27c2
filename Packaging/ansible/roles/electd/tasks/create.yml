# SPDX-License-Identifier: Apache-2.0
---
- name: Check that no cluster can exist already
  ansible.builtin.assert:
    that:
      - electd_inventory | reject('in', ansible_play_batch) | list == []
      - electd_hosts | selectattr('has_files') | list == []
    fail_msg: >-
      No host in this run is a member with a leader. However, a cluster may exist, because a host has the files of a
      member, or was left out or unreachable. Include a working member in the run, or see 'electctl status' on the hosts.
    quiet: true

- name: Check that a new cluster is wanted
  ansible.builtin.assert:
    that:
      - electd_create | bool
      - electd_voters != []
    fail_msg: These hosts have no cluster. To create one, add '-e electd_create=true'; at least one host must be a voter.
    quiet: true

- name: Create the cluster on the first voter # noqa: run-once[task]
  run_once: true
  delegate_to: "{{ electd_contact }}"
  # The output is the secret token. The command refuses if members of another cluster still send to this host.
  ansible.builtin.shell: >-
    electctl create {{ electd_name | quote }} {{ hostvars[electd_contact].electd_host.options }}
    --timeout {{ electd_timeout | quote }} >/dev/null
  changed_when: true

- name: Note that this host is a member now
  ansible.builtin.set_fact:
    electd_host: "{{ electd_host | combine({'works': true, 'needs_admission': false}) }}"
  when: inventory_hostname == electd_contact and not ansible_check_mode
