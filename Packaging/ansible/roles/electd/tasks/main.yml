# SPDX-License-Identifier: Apache-2.0
---
- name: Check the variables
  ansible.builtin.assert:
    that:
      - electd_instance is match('[A-Za-z0-9][A-Za-z0-9._-]*$')
      - electd_cluster is defined or electd_instance != 'default'
      - electd_role in ['voter', 'witness', 'observer']
      - electd_remove is not string
      - electd_replace is mapping
    fail_msg: A variable is missing or wrong; see Packaging/ansible/README.md in electd's source tree.
    quiet: true

- name: Check the requested changes against the inventory
  ansible.builtin.assert:
    that:
      - electd_remove | select('in', electd_inventory) | list == []
      - electd_replace.values() | reject('in', electd_inventory) | list == []
      - electd_replace | dictsort | selectattr(0, 'in', electd_inventory) | map('unique') | selectattr(1, 'defined') | list == []
    fail_msg: A member that leaves must no longer be in the inventory, and a replacement must be there.
    quiet: true

- name: Install the package
  ansible.builtin.import_tasks: install.yml
  when: electd_package | length > 0

- name: Manage the selected cluster
  environment:
    ELECTD_INSTANCE: "{{ electd_instance }}"
  block:
    - name: Find the cluster
      ansible.builtin.import_tasks: discover.yml

    - name: Create the cluster
      ansible.builtin.include_tasks: create.yml
      when: electd_working == []

    - name: Update the cluster
      # A dry run has created no cluster that could be asked.
      when: electd_working != [] or not ansible_check_mode
      block:
        - name: Apply the settings
          ansible.builtin.import_tasks: settings.yml
          when: electd_settings | length > 0

        - name: Update the members
          ansible.builtin.import_tasks: members.yml

- name: Report the other clusters of these hosts # noqa: run-once[task]
  run_once: true
  ansible.builtin.debug:
    msg: "This run does not cover the cluster {{ item }}; repeat it with -e electd_instance={{ item }}."
  loop: "{{ electd_hosts | map(attribute='instances') | flatten | difference([electd_instance]) | sort }}"
