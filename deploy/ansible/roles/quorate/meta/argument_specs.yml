---
argument_specs:
  main:
    short_description: Install, create, extend and upgrade a Quorate cluster
    options:
      quorate_cluster:
        description: Name of the cluster.
        required: true
      quorate_version:
        description: Version of the Quorate packages. Raising it starts a rolling upgrade.
        required: true
      quorate_postgresql_version:
        description: Major version of PostgreSQL to install. Changing it does not upgrade the data.
        type: int
        required: true
      quorate_repository_url:
        description: URL of the release directory, which contains the directories apt and rpm.
        required: true
      quorate_repository_key:
        description: Path of the release's public key, quorate.asc, on the control node.
        required: true
      quorate_group:
        description: Inventory group with all hosts of the cluster. The default is the cluster name.
      quorate_node:
        description: Node name of this host. The default is its inventory name up to the first dot.
      quorate_address:
        description: Host name or address at which the other nodes reach this host. The default is its inventory name.
      quorate_witness:
        description: Whether this host is a witness, which votes but does not run PostgreSQL.
        type: bool
      quorate_init_options:
        description: Additional arguments of 'quorate-agent init'. They apply only when the cluster is created.
        type: list
      quorate_node_options:
        description: Arguments of 'quorate-agent init' or 'join' for this host, such as --data. They apply only to a new node.
        type: list
      quorate_member_options:
        description: Arguments of 'clusterctl member add', such as --site. They apply only when this host is added later.
        type: list
      quorate_switchover_options:
        description: >-
          Arguments of 'clusterctl switchover', such as --accept-unlogged-loss and --accept-slot-loss.
          Only an upgrade from a version before 0.2.1453 includes a switchover.
        type: list
      quorate_backup_options:
        description: Arguments of 'clusterctl backup setup'. Add --accept-loss to replace your own archive_command. If the list is empty, the role does not manage backups.
        type: list
      quorate_cluster_file:
        description: File for 'clusterctl apply' on the control node, which Ansible Vault may encrypt. By default, the role applies none.
        type: str
      quorate_check_pgbouncer:
        description: Whether to refuse a host with a PgBouncer that Quorate does not support. The default is true.
        type: bool
      quorate_pgbackrest_conf:
        description: >-
          Content of the pgBackRest configuration file for the data nodes, usually from a lookup of a file or template.
          It is written to the path in the backup settings, or else to /etc/pgbackrest/pgbackrest.conf. By default, the role writes none.
        type: str
        no_log: true
      quorate_check_repository:
        description: Whether to create an empty cluster only if its stanza is known to have no backups. The default is true.
        type: bool
      quorate_timeout:
        description: Longest wait for a healthy cluster, which includes the clone of a new node. The default is 10min.
