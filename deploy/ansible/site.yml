---
- name: Install and upgrade Quorate clusters
  hosts: quorate
  become: true
  gather_facts: false
  roles:
    - quorate
