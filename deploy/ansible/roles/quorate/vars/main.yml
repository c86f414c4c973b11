---
quorate_config_file: /etc/quorate/quorate-agent.yaml
quorate_wait_command: env HOME=/dev/null clusterctl wait --for healthy --timeout {{ quorate_timeout | quote }}
# From this version on, the primary extends its lease while its agent restarts, so an upgrade needs no switchover.
quorate_first_version_with_lease_extension: 0.2.1453

# These values use what inspect.yml found on all hosts of the cluster.
quorate_nodes: "{{ groups[quorate_group] | map('extract', hostvars, 'quorate_self') | list }}"
quorate_members: "{{ quorate_nodes | selectattr('state', 'eq', 'member') | list }}"
# This host runs the commands for the whole cluster. In a new cluster it is a data node, because the others copy its settings.
quorate_contact: "{{ (quorate_members + quorate_nodes | sort(attribute='witness'))[0].host }}"
