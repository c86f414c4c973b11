---
- name: Run quorate-agent join
  ansible.builtin.command:
    argv: "{{ ['quorate-agent', 'join', '--if-needed', '--output=json'] + quorate_node_options + quorate_join_arguments + ['-'] }}"
    stdin: "{{ quorate_join_token }}"
  register: quorate_join
  changed_when: quorate_join.rc == 0 and (quorate_join.stdout | from_json).changed
  failed_when: false
  no_log: true

- name: Report the result of join
  ansible.builtin.debug:
    msg: "{{ quorate_join.stderr_lines or quorate_join.msg }}"
  failed_when: quorate_join.rc != 0

- name: Start the joined agent
  ansible.builtin.import_tasks: start.yml
