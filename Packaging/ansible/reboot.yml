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

    # Hosts enter a group when their task ends, so the throttle keeps the order of the inventory.
    - name: Put the leader last, so that the job moves only once
      throttle: 1
      ansible.builtin.group_by:
        key: electd_reboot_{{ 'last' if 'leader' in electd_leads.stdout_lines else 'first' }}
      changed_when: false

- name: Reboot the hosts in turn
  hosts: electd_reboot_first:electd_reboot_last
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    electd_socket_paths: >-
      {{ electd_sockets.files | map(attribute='path') | select('match', '/run/electd[@/]') | sort }}
  tasks:
    - name: Find the clusters of this host
      ansible.builtin.find:
        paths: /run
        patterns: electd.sock
        file_type: any
        recurse: true
        depth: 2
      register: electd_sockets

    # The lock belongs to the whole host, so taking it again would not keep this play out of that upgrade.
    - name: Make sure that this host is not being upgraded
      ansible.builtin.command: electctl status --json --socket {{ item | quote }}
      loop: "{{ electd_socket_paths }}"
      register: electd_before
      vars:
        electd_status: "{{ electd_before.stdout | from_json }}"
        electd_locks: "{{ electd_status.locks | default([]) }}"
      check_mode: false
      changed_when: false
      failed_when: electd_status.self in electd_locks | selectattr('name', 'eq', 'upgrade') | map(attribute='host')

    - name: Take this host's turn
      block:
        - name: Wait until no other host is being patched
          ansible.builtin.command: >-
            electctl lock upgrade --socket {{ item | quote }} --timeout {{ electd_timeout | default('5min') | quote }}
          loop: "{{ electd_socket_paths }}"
          changed_when: false

        - name: Wait until the cluster can do without this host
          ansible.builtin.command: electctl ok-to-stop --wait --timeout {{ electd_timeout | default('5min') | quote }}
          check_mode: false
          changed_when: false
      rescue:
        - name: Give up the turn
          ansible.builtin.command: electctl unlock upgrade --socket {{ item | quote }}
          loop: "{{ electd_socket_paths }}"
          changed_when: false

        - name: Stop the play
          ansible.builtin.fail:
            msg: "{{ inventory_hostname }} was not rebooted, because of the error above."

    # From here on, a host that fails keeps the lock, so that no other host is upgraded or rebooted.
    - name: Reboot
      ansible.builtin.reboot:

    - name: Wait until this host counts again and the job runs
      ansible.builtin.command: electctl wait-ready --timeout {{ electd_timeout | default('5min') | quote }}
      changed_when: false

    - name: Read the status of its clusters
      ansible.builtin.command: electctl status --json --socket {{ item | quote }}
      loop: "{{ electd_socket_paths }}"
      register: electd_clusters
      check_mode: false
      changed_when: false

    # A standby never starts the job, so the first rebooted host of each cluster must show that it still can.
    - name: Move the job here, and back if it fails
      ansible.builtin.command: >-
        electctl transfer --verify {{ electd_status.self | quote }} --socket {{ item.item | quote }}
        --timeout {{ electd_timeout | default('5min') | quote }}
      vars:
        electd_status: "{{ item.stdout | from_json }}"
        electd_member: "{{ electd_status.members | selectattr('name', 'eq', electd_status.self) | first }}"
      when:
        - electd_member.role == 'voter' and electd_member.priority > 0 and not electd_member.drained
        # A host without the units is left out, but one whose program has not come back must fail the trial.
        - >-
          electd_status.self not in electd_status.without_job | default([])
          or electd_status.self in electd_status.without_program | default([])
        - ('electd_verified_' ~ electd_status.cluster_id) not in groups
      loop: "{{ electd_clusters.results }}"
      loop_control:
        label: "{{ item.item }}"
      register: electd_trials
      changed_when: true

    - name: Note which clusters have been verified
      ansible.builtin.group_by:
        key: electd_verified_{{ (item.item.stdout | from_json).cluster_id }}
      loop: "{{ electd_trials.results | select('changed') }}"
      loop_control:
        label: "{{ item.item.item }}"
      changed_when: false

    - name: Let the next host go ahead
      ansible.builtin.command: electctl unlock upgrade --socket {{ item | quote }}
      loop: "{{ electd_socket_paths }}"
      changed_when: false
