# SPDX-License-Identifier: Apache-2.0
---
- name: Find the leader
  hosts: electd
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Ask whether this host leads any of its clusters
      ansible.builtin.command: electctl --all is-leader
      register: electd_leads
      check_mode: false
      changed_when: false
      failed_when: electd_leads.rc not in [0, 3]

    - name: Put the leader last, so that the job moves only once
      ansible.builtin.group_by:
        key: electd_reboot_{{ 'last' if 'leader' in electd_leads.stdout_lines else 'first' }}
      changed_when: false

- name: Reboot the hosts in turn
  hosts: electd_reboot_first:electd_reboot_last
  become: true
  gather_facts: false
  # ok-to-stop is not a lock, so only one host may be between the check and its return.
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Wait until the cluster can do without this host
      ansible.builtin.command: electctl ok-to-stop --wait --timeout {{ electd_timeout | default('5min') | quote }}
      check_mode: false
      changed_when: false

    - name: Reboot
      ansible.builtin.reboot:

    - name: Wait until this host counts again and the job runs
      ansible.builtin.command: electctl wait-ready --timeout {{ electd_timeout | default('5min') | quote }}
      changed_when: false
