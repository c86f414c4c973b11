# The agent configuration file for a witness. Select it with QUORATE_CONFIG=/etc/quorate/witness.yaml. See also quorate-agent.yaml.
kind: witness
state_directory: /var/lib/quorate/state
raft_directory: /var/lib/quorate/raft
secrets_directory: /etc/quorate/secrets
lease_directory: /run/quorate/lease
listen:
  raft: 0.0.0.0:7400
  api: 0.0.0.0:7401
  http: 0.0.0.0:8008
