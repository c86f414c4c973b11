---
- name: Check for an agent configuration file
  ansible.builtin.stat:
    path: "{{ quorate_config_file }}"
    get_mime: false
    get_attributes: false
  register: quorate_config_stat

- name: Require all hosts of the cluster
  ansible.builtin.assert:
    that:
      - inventory_hostname in groups.get(quorate_group, [])
      - groups[quorate_group] is subset(ansible_play_batch)
    fail_msg: >-
      the inventory group "{{ quorate_group }}" must contain {{ inventory_hostname }}, and all its hosts must take part in the play.
      The group has {{ groups.get(quorate_group, []) }}, and the play has {{ ansible_play_batch }}.
      Check quorate_group, --limit and serial.
    quiet: true

- name: Read the agent configuration file
  ansible.builtin.slurp:
    src: "{{ quorate_config_file }}"
  register: quorate_config_content
  when: quorate_config_stat.stat.exists
  no_log: true

- name: Determine the state of the node
  vars:
    quorate_config: "{{ quorate_config_content.content | b64decode | from_yaml if quorate_config_stat.stat.exists else {} }}"
  block:
    - name: Refuse a host of another node or cluster
      ansible.builtin.fail:
        msg: >-
          this host is node {{ quorate_config.node }} of cluster {{ quorate_config.cluster }},
          but quorate_node is "{{ quorate_node }}" and quorate_cluster is "{{ quorate_cluster }}"
      when:
        - quorate_config_stat.stat.exists
        - quorate_config.cluster ~ '/' ~ quorate_config.node != quorate_cluster ~ '/' ~ quorate_node

    - name: Check the state directory
      ansible.builtin.stat:
        path: "{{ quorate_config.state_directory | default('/var/lib/quorate/state') }}/{{ item }}"
        get_mime: false
        get_attributes: false
      loop: [initialised, founding, recovery-order]
      register: quorate_markers

    - name: Read the number of the node's last quorum recovery
      ansible.builtin.command:
        argv: [grep, --only-matching, --perl-regexp, '^# cluster .*, recovery \K[0-9]+', "{{ quorate_markers.results[2].stat.path }}"]
      register: quorate_recovery
      when: quorate_markers.results[2].stat.exists
      changed_when: false
      check_mode: false

- name: Record the node for the other hosts
  ansible.builtin.set_fact:
    quorate_self:
      host: "{{ inventory_hostname }}"
      name: "{{ quorate_node | string }}"
      argument: "{{ quorate_node }}={{ quorate_address }}"
      witness: "{{ quorate_witness | bool }}"
      recovery: "{{ quorate_recovery.stdout | default('0') }}"
      state: >-
        {{ 'member' if quorate_markers.results[0].stat.exists
           else 'new' if not quorate_config_stat.stat.exists
           else 'prepared' if quorate_markers.results[1].stat.exists
           else 'lost' }}

# Excluded nodes can form their old majority again. The state files show this even if no agent is running.
- name: Refuse a node that a quorum recovery has excluded
  ansible.builtin.fail:
    msg: >-
      no agent was started, because {{ quorate_node }} did not take part in the cluster's last quorum recovery, and could become a second primary.
      If it is one of the survivors, apply their order with 'quorate-agent recover-quorum --order'.
      Otherwise remove this host from the inventory, or follow "A lost node returns" in the manual.
  when:
    - quorate_self.state == 'member'
    - quorate_self.recovery | int < quorate_members | map(attribute='recovery') | map('int') | max
