# SPDX-License-Identifier: Apache-2.0
---
- name: Look for an installed electd
  ansible.builtin.stat:
    path: /usr/sbin/electd
    get_checksum: false
  register: electd_program

# An upgrade restarts electd, and so must not happen on all hosts at once; see UPGRADING.md.
- name: Install electd where it is missing
  when: not electd_program.stat.exists
  block:
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ electd_package }}"
        dest: /var/cache/electd.deb
        mode: "0644"

    - name: Install the package
      ansible.builtin.apt:
        deb: /var/cache/electd.deb
      when: not ansible_check_mode
