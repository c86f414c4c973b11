---
cluster: "demo"
epoch: 3
primary: "n1"
healthy: false
paused: false
durability: "quorum"
eager_failover: false
sync:
  epoch: 3
  holder: "n1"
  established: true
  acknowledgements: 1
  promises: 2
  members:
  - node: "n2"
    incarnation: "00000000000000b1"
  - node: "n3"
    incarnation: "00000000000000b1"
source: "quorum"
coordinator: "n2"
answered_by: "n2"
system_identifier: "7441234567890123456"
pause:
  state: "running"
  requested_by: null
lease:
  holder: "n1"
  epoch: 3
  remaining_ms: 4234
members:
- name: "n1"
  role: "primary"
  state: "running"
  timeline: 3
  lsn: "0/3000148"
  lag_bytes: null
  upstream: null
  endpoint: "127.0.0.1:7001"
  postgres: "10.0.0.1:5432"
  operation: null
  operation_code: null
  cause: null
  cause_code: null
  site: null
  voter: true
- name: "n2"
  role: "standby"
  state: "streaming"
  timeline: 3
  lsn: "0/3000148"
  lag_bytes: 0
  upstream: "n1"
  endpoint: "127.0.0.2:7001"
  postgres: "10.0.0.2:5432"
  operation: null
  operation_code: null
  cause: null
  cause_code: null
  site: null
  voter: true
- name: "n3"
  role: "unknown"
  state: "unreachable"
  timeline: null
  lsn: null
  lag_bytes: null
  upstream: null
  endpoint: "127.0.0.3:7001"
  postgres: "10.0.0.3:5432"
  operation: null
  operation_code: null
  cause: null
  cause_code: null
  site: null
  voter: true
losses: []
pools: null
switchover: null
release: null
standby_cluster: null
backups: null
operations: null
problems:
- node: "n3"
  what: "the node is unreachable, last report 12.3 s ago"
  remedy: "check the host and the network, and start the agent; the node rejoins automatically"
  code: "node_unreachable"
  severity: "warning"
  commands:
  - "systemctl status quorate-agent"
notes: []
