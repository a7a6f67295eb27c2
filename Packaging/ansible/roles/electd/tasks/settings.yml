# SPDX-License-Identifier: Apache-2.0
---
- name: Apply the settings on one member # noqa: run-once[task]
  run_once: true
  delegate_to: "{{ electd_contact }}"
  vars:
    electd_assignments: "{{ electd_settings | dictsort | map('join', '=') | map('lower') | list }}"
  block:
    - name: Read the settings
      ansible.builtin.command: electctl settings
      register: electd_before
      check_mode: false
      changed_when: false

    - name: Change the settings
      ansible.builtin.shell: electctl set --quiet {{ electd_assignments | map('quote') | join(' ') }} && electctl settings
      register: electd_after
      when: electd_assignments is not subset(electd_before.stdout_lines)
      # A value may only have been spelled differently, such as 60s for 1min.
      changed_when: electd_after.stdout != electd_before.stdout
