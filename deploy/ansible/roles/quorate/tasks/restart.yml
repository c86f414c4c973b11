---
- name: Check the configuration with the new version on {{ quorate_target.name }}
  ansible.builtin.command: quorate-agent check
  delegate_to: "{{ quorate_target.host }}"
  changed_when: false

- name: Move the primary away from an agent that cannot extend its lease
  when:
    - quorate_target.name == quorate_before.primary
    - quorate_running[quorate_target.name] is version(quorate_first_version_with_lease_extension, '<')
    - quorate_before.members | selectattr('role', 'eq', 'standby') | selectattr('voter') | list | length > 0
  block:
    - name: Switch over to an upgraded node
      ansible.builtin.command: env HOME=/dev/null clusterctl switchover --yes {{ quorate_switchover_options | map('quote') | join(' ') }}
      changed_when: true

    - name: Wait for the former primary
      ansible.builtin.command: "{{ quorate_wait_command }}"
      changed_when: false

- name: Restart the agent of {{ quorate_target.name }}
  ansible.builtin.systemd:
    name: quorate-agent
    state: restarted
  delegate_to: "{{ quorate_target.host }}"

- name: Wait for {{ quorate_target.name }}
  ansible.builtin.command: "{{ quorate_wait_command }}"
  changed_when: false
