# The agent configuration file of the image. It sets the paths and listen addresses in the container. Set the rest in the environment
# (QUORATE_CLUSTER, QUORATE_NODE, QUORATE_PEERS), or mount your own file over this one. All settings are described in
# /opt/quorate/conf/quorate-agent.example.yaml
state_directory: /var/lib/quorate/state
raft_directory: /var/lib/quorate/raft
secrets_directory: /etc/quorate/secrets
lease_directory: /run/quorate/lease
listen:
  raft: 0.0.0.0:7400
  api: 0.0.0.0:7401
  http: 0.0.0.0:8008
postgres:
  data: /var/lib/quorate/postgres/data
  listen: 0.0.0.0:5432
