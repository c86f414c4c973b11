---
# meta/argument_specs.yml describes the variables.
quorate_group: "{{ quorate_cluster }}"
quorate_node: "{{ inventory_hostname_short }}"
quorate_address: "{{ inventory_hostname }}"
quorate_witness: false
quorate_init_options: []
quorate_node_options: []
quorate_member_options: []
quorate_switchover_options: []
quorate_backup_options: []
quorate_cluster_file: ""
quorate_timeout: 10min
quorate_check_pgbouncer: true
quorate_pgbackrest_conf: ""
quorate_check_repository: true
