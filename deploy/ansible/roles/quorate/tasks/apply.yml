---
- name: Apply the cluster file
  vars:
    # An empty cluster that this run has created has nothing to lose, so it needs no confirmation.
    quorate_is_new_and_empty: "{{ quorate_nodes | rejectattr('state', 'eq', 'new') | list | length == 0 and '--adopt' not in quorate_init_options }}"
  ansible.builtin.command:
    argv: >-
      {{ ['env', 'HOME=/dev/null', 'clusterctl', '--output=json', 'apply', '-']
         + (['--dry-run'] if ansible_check_mode else ['--yes', '--accept-loss'] if quorate_is_new_and_empty else []) }}
    stdin: "{{ quorate_cluster_text }}"
  register: quorate_applied
  check_mode: false
  changed_when: quorate_applied.rc == 7 or (quorate_applied.rc == 0 and (quorate_applied.stdout | from_json).changed)
  failed_when: false
  # The file may contain a password. The command's output masks it.
  no_log: true

- name: Report the differences, pending restarts and errors
  ansible.builtin.debug:
    msg: >-
      {{ [quorate_cluster_file] + quorate_applied.stdout_lines | default([]) + quorate_applied.stderr_lines | default([quorate_applied.msg | default('')]) }}
  failed_when: quorate_applied.rc not in [0, 7]
  when: quorate_applied.changed or quorate_applied.rc != 0 or quorate_applied.stderr | length > 0
