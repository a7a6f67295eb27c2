# SPDX-License-Identifier: Apache-2.0
---
# A replacement begins as an observer, or it might get an additional vote before it can take over the old one.
- name: Allow this host to join
  delegate_to: "{{ electd_contact }}"
  vars:
    electd_successors: "{{ electd_replace | dictsort | selectattr(0, 'in', electd_members) | map('last') | list }}"
  ansible.builtin.command: >-
    electctl add {{ inventory_hostname | quote }}
    --role {{ 'observer' if inventory_hostname in electd_successors else electd_role }}
  when: inventory_hostname not in electd_members
  changed_when: true

- name: Fetch the join token
  delegate_to: "{{ electd_contact }}"
  ansible.builtin.command: electctl token
  register: electd_token
  no_log: true
  changed_when: false

# For a member whose electd is stopped, this only starts it. A reinstalled host times out, and is admitted below.
# The first hosts to join get the votes, so they join one at a time, in the order of the inventory.
- name: Join with the token
  throttle: 1
  ansible.builtin.command:
    cmd: >-
      electctl join {{ electd_host.options }} {{ '' if electd_role == 'voter' else '--' ~ electd_role }}
      --timeout {{ '1s' if electd_is_reinstalled else electd_timeout | quote }}
    stdin: "{{ electd_token.stdout }}"
  register: electd_join
  no_log: true
  changed_when: true
  failed_when: false

- name: Report why this host could not join
  ansible.builtin.fail:
    msg: "{{ electd_join.stderr | default(electd_join.msg, true) }}"
  when: electd_join.rc not in ([0, 124] if electd_is_reinstalled else [0])

- name: Forget the token, in case a later task prints all variables
  ansible.builtin.set_fact:
    electd_token: ""
    electd_join: "{{ {'rc': electd_join.rc} }}"

- name: Give a reinstalled host its former place
  delegate_to: "{{ electd_contact }}"
  ansible.builtin.command: electctl replace {{ inventory_hostname | quote }} --by {{ inventory_hostname | quote }}
  register: electd_readmission
  when: electd_join.rc == 124
  changed_when: true
  # The leader refuses until it has heard the new identity, and has declared the former one down.
  until: electd_readmission.rc != 5
  retries: 60
  delay: 5
