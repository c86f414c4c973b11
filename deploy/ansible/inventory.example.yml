---
quorate:
  vars:
    quorate_repository_url: https://packages.example.com/quorate
    quorate_repository_key: "{{ inventory_dir }}/quorate.asc"
  children:
    demo:
      vars:
        quorate_cluster: demo
        quorate_version: 0.2.1500
        quorate_postgresql_version: 17
        quorate_init_options: [--http, 0.0.0.0]
        quorate_backup_options: [--repository, /srv/backup]
      hosts:
        db1:
        db2:
        db3:
          quorate_witness: true
