---
- name: Start the agent
  ansible.builtin.systemd:
    name: quorate-agent
    enabled: true
    state: started
