---
- name: Wait for a healthy cluster
  ansible.builtin.command: "{{ quorate_wait_command }}"
  changed_when: false

# The running versions decide which agents restart, so an interrupted upgrade continues in the next run.
- name: Read the versions of the running agents
  ansible.builtin.command: env HOME=/dev/null clusterctl --output json version
  register: quorate_versions
  changed_when: false

- name: Restart the outdated agents
  vars:
    quorate_running: "{{ (quorate_versions.stdout | from_json).agents | items2dict(key_name='node', value_name='agent_version') }}"
    quorate_current: "{{ quorate_running | dict2items | selectattr('value', 'eq', quorate_version) | map(attribute='key') | list }}"
    quorate_outdated: "{{ quorate_nodes | rejectattr('name', 'in', quorate_current) | list }}"
  when: quorate_outdated | length > 0
  block:
    - name: Require a version from every node
      ansible.builtin.assert:
        that: quorate_nodes | map(attribute='name') | symmetric_difference(quorate_running | list) | length == 0
        fail_msg: >-
          the agents of {{ quorate_running | list }} responded, but the inventory has the nodes {{ quorate_nodes | map(attribute='name') | list }}.
          Compare it with 'clusterctl member list'.
        quiet: true

    - name: Find the primary and the coordinator
      ansible.builtin.command: env HOME=/dev/null clusterctl --output json status
      register: quorate_roles
      changed_when: false

    - name: Restart one agent at a time, ending with the coordinator and the primary
      vars:
        quorate_before: "{{ quorate_roles.stdout | default('{}') | from_json }}"
        quorate_others: "{{ quorate_outdated | rejectattr('name', 'eq', quorate_before.primary) | list }}"
      ansible.builtin.include_tasks: restart.yml
      loop: >-
        {{ quorate_others | rejectattr('name', 'eq', quorate_before.coordinator) | list
           + quorate_others | selectattr('name', 'eq', quorate_before.coordinator) | list
           + quorate_outdated | selectattr('name', 'eq', quorate_before.primary) | list }}
      loop_control:
        loop_var: quorate_target
        label: "{{ quorate_target.name }}"

    - name: Check that every agent runs the new version
      ansible.builtin.command: env HOME=/dev/null clusterctl --output json version
      register: quorate_upgraded
      changed_when: false
      failed_when: >-
        quorate_upgraded.rc != 0 or (quorate_upgraded.stdout | from_json).agents | map(attribute='agent_version') | unique | list != [quorate_version]
