---
- name: Install the key of the repository
  ansible.builtin.copy:
    src: "{{ quorate_repository_key }}"
    dest: /etc/apt/keyrings/quorate.asc
    mode: "0644"

- name: Add the repository
  ansible.builtin.copy:
    content: |
      deb [signed-by=/etc/apt/keyrings/quorate.asc] {{ quorate_repository_url }}/apt ./
    dest: /etc/apt/sources.list.d/quorate.list
    mode: "0644"

# PostgreSQL must not be installed before quorate-agent, which prevents the creation of Debian's server "main".
- name: Install Quorate and PostgreSQL
  vars:
    quorate_data_packages: "{{ ['postgresql-' ~ quorate_postgresql_version] + (['pgbackrest'] if quorate_backup_options else []) }}"
  ansible.builtin.apt:
    name: "{{ ['quorate-agent=' ~ quorate_version, 'clusterctl=' ~ quorate_version] + ([] if quorate_witness | bool else quorate_data_packages) }}"
    install_recommends: false
    update_cache: true
  # This task runs on all hosts at once, so needrestart could restart all agents at the same time.
  environment:
    NEEDRESTART_SUSPEND: "1"
