# SPDX-License-Identifier: Apache-2.0
---
- name: List the members # noqa: run-once[task]
  run_once: true
  delegate_to: "{{ electd_contact }}"
  ansible.builtin.command: electctl members --json
  register: electd_member_list
  check_mode: false
  changed_when: false

- name: Check that a reinstalled host may take its former place
  ansible.builtin.assert:
    that: electd_replace.get(inventory_hostname) == inventory_hostname
    fail_msg: >-
      {{ inventory_hostname }} is a member, but this host does not have its state. If a disk is only missing, mount it.
      If the host was reinstalled, add -e '{electd_replace: {{ '{%s: %s}' % (inventory_hostname, inventory_hostname) }}}'.
    quiet: true
  when: electd_is_reinstalled

- name: Join the cluster
  ansible.builtin.include_tasks: join.yml
  when: not electd_host.works

- name: Replace and remove members as requested # noqa: run-once[task]
  run_once: true
  delegate_to: "{{ electd_contact }}"
  block:
    - name: Replace members
      ansible.builtin.command: electctl replace {{ item.key | quote }} --by {{ item.value | quote }}
      loop: "{{ electd_replace | dict2items }}"
      when: item.key != item.value and item.key in electd_members
      changed_when: true

    - name: Remove members
      ansible.builtin.command: electctl remove {{ item | quote }}
      loop: "{{ electd_remove | select('in', electd_members) | list }}"
      changed_when: true

    - name: Report members that are not in the inventory
      ansible.builtin.debug:
        msg: "{{ item }} remains a member until you name it in electd_remove or electd_replace."
      loop: "{{ electd_members | reject('in', electd_inventory + electd_remove + electd_replace | list) | list }}"
