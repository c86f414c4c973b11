---
- name: List the members
  ansible.builtin.command: env HOME=/dev/null clusterctl --output json member list
  delegate_to: "{{ quorate_contact }}"
  register: quorate_member_list
  changed_when: false

- name: Wait until the previous node has joined
  ansible.builtin.command: "{{ quorate_wait_command }}"
  delegate_to: "{{ quorate_contact }}"
  changed_when: false
  when: quorate_self.name not in quorate_member_list.stdout | from_json | map(attribute='name')

# The cluster refuses a token for a member that has lost its disks. The role never replaces it, because a disk may only be unmounted.
- name: Add the member, or get a new join token for it
  ansible.builtin.command:
    argv: >-
      {{ ['env', 'HOME=/dev/null', 'clusterctl', '--output=json', 'member']
         + (['invite', quorate_self.name] if quorate_self.name in quorate_member_list.stdout | from_json | map(attribute='name')
            else ['add', quorate_self.name, '--host', quorate_address] + (['--witness'] if quorate_self.witness else []) + quorate_member_options) }}
  delegate_to: "{{ quorate_contact }}"
  register: quorate_invite
  changed_when: quorate_invite.rc == 0
  failed_when: false
  no_log: true

- name: Report why there is no join token
  ansible.builtin.fail:
    msg: "{{ quorate_invite.stderr or quorate_invite.msg }}"
  when: quorate_invite.rc != 0 or 'join' not in quorate_invite.stdout | from_json

- name: Join the cluster
  vars:
    quorate_join_command: "{{ (quorate_invite.stdout | from_json)['join'].split() }}"
    quorate_join_arguments: "{{ quorate_join_command[2:-1] }}"
    quorate_join_token: "{{ quorate_join_command[-1] }}"
  ansible.builtin.import_tasks: join.yml
