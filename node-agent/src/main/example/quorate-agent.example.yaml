# Configuration of quorate-agent: every setting, with its unit, its default and the reason for it.
#
# Lines that begin with "#" and no blank show a setting that most nodes leave to its default. Unknown keys, keys that stand twice
# and unsafe combinations are refused: quorate-agent check --config FILE tells what is wrong and prints what is in force.
#
# Any setting outside peers may be overridden by an environment variable: QUORATE_ and its path in capitals, with _ for dots
# (QUORATE_LEASE_DURATION=10s, QUORATE_POSTGRES_LISTEN=127.0.0.1:5433). QUORATE_PEERS holds the whole list as YAML. An unknown
# variable that begins with QUORATE_ is refused, except QUORATE_CONFIG (this file's path), QUORATE_AGENT_JAVA_OPTS (options of
# the JVM), QUORATE_AGENT_LOG_LEVEL (DEBUG, INFO, WARN or ERROR) and QUORATE_AGENT_SOCKET_LINK_DIRECTORY (where a link to
# PostgreSQL's socket is kept).
#
# Durations are written 500ms, 6s, 2min or 1h; sizes 512kB, 64MB or 1GB; addresses host:port, with IPv6 as [::1]:7400.

# Name of the cluster, the same on every node. The Raft group's id derives from it: agents of different clusters never mix.
# Unit: name (a-z, 0-9, -; a letter first; at most 30). Default: none, required.
cluster: demo

# Name of this node; one of the names in peers. Standbys identify themselves to the primary with it.
# Unit: name. Default: none, required.
node: node-a

# Does this node run a PostgreSQL? A witness only votes; it lets two nodes with data fail over.
# Unit: data or witness. Default: data.
kind: data

# What must survive a restart and belongs to no other directory: the marker "initialised", the managed configuration of PostgreSQL.
# Keep it apart from the volumes of the log and of the data: the marker is what tells that one of them was lost.
# Unit: absolute path of at most 70 bytes (a Unix socket lies below it). Default: none, required.
state_directory: /var/lib/quorate/state

# The replicated log. A node that loses it comes back as a new member. May be a small volume of its own, never in postgres.data.
# Unit: absolute path. Default: raft below state_directory.
#raft_directory: /var/lib/quorate/raft

# The passwords and the authority for TLS, the same on every node: quorate-agent secrets makes them once, and whoever can read them can do
# everything.
# Unit: absolute path. Default: secrets below state_directory.
#secrets_directory: /etc/quorate/secrets

# The deadline that the guard reads. Memory (tmpfs, such as /run) is recommended: a slow disk must not delay it.
# Unit: absolute path. Default: lease below state_directory.
#lease_directory: /run/quorate/lease

# Every voter of the cluster, this node included, the same on every node; an odd number. Read when the cluster is founded: later
# the recorded topology counts.
peers:
  # Unit: name. Default: none, required.
  - name: node-a
    # Where the other agents reach this one's Raft server.
    # Unit: host:port. Default: none, required.
    raft: 127.0.0.1:7400
    # Where agents and clusterctl reach its API.
    # Unit: host:port. Default: none, required.
    api: 127.0.0.1:7401
    # Where standbys and clients reach its PostgreSQL; left out for a witness.
    # Unit: host:port. Default: none, which makes it a witness.
    postgres: 127.0.0.1:5432
    # Among standbys that hold equally much the higher one is promoted; 0 is never promoted.
    # Unit: whole number, 0 to 100. Default: 50.
    priority: 50
  - {name: node-b, raft: "127.0.0.2:7400", api: "127.0.0.2:7401", postgres: "127.0.0.2:5432"}
  - {name: node-c, raft: "127.0.0.3:7400", api: "127.0.0.3:7401", postgres: "127.0.0.3:5432"}

# What this agent itself listens on, when that differs from what its peers dial (containers, address translation).
listen:
  # Unit: host:port. Default: raft of this node's entry in peers.
  #raft: 0.0.0.0:7400
  # Unit: host:port. Default: api of this node's entry in peers.
  #api: 0.0.0.0:7401
  # Health checks for load balancers, with the paths and codes of Patroni's, status as JSON, and /metrics for Prometheus. Nothing can be
  # changed there, and nobody is asked for a password: who reaches it sees names, addresses and WAL positions. Each agent on a machine
  # needs a port of its own; 8008 is the usual one.
  # Unit: host:port. Default: none, no HTTP.
  #http: 0.0.0.0:8008
  # For scripts that ask by nc: whoever connects is told "MASTER", "STANDBY" or "OFFLINE". Nobody is asked for a password.
  # Unit: host:port. Default: none, no such port.
  #role: 0.0.0.0:8009

# A program of yours that hears of this node's role. Nothing waits for it, so it is no fence.
hooks:
  # Called without a shell, as the agent's user, with: role (primary, standby or none), role before, cluster, node, epoch.
  # Unit: absolute path. Default: none, no program is called.
  #on_role_change: /etc/quorate/on-role-change
  # After this a call is killed with its children, but for those that have detached themselves.
  # Unit: duration (ms, s, min, h). Default: 10s.
  timeout: 10s

# How agents talk. With an authority in secrets_directory they speak TLS, and both sides show who they are. Without one they listen on loopback
# only, because whoever reaches the ports can promote. "plaintext" does without in any case: only for a network that nobody but the nodes can reach.
# Unit: plaintext. Default: TLS where secrets_directory has an authority, else plaintext on loopback only.
#transport: plaintext

# This node's PostgreSQL; left out for a witness.
postgres:
  # The data directory. Missing or empty: the agent fills it (initdb on one node, a clone on the others).
  # Unit: absolute path. Default: none, required unless kind is witness.
  data: /var/lib/quorate/data

  # Directory of postgres, pg_ctl, initdb, pg_basebackup, pg_rewind and pg_controldata; pg_waldump may be missing.
  # Unit: absolute path. Default: found in PATH, /usr/lib/postgresql/*/bin or /usr/pgsql-*/bin (the version of the data directory, else the newest).
  #binaries: /usr/lib/postgresql/15/bin

  # What PostgreSQL listens on, besides a private socket.
  # Unit: host:port. Default: postgres of this node's entry in peers.
  #listen: 0.0.0.0:5432

  # Your own settings of PostgreSQL. They are read first; what the agent needs is set after them. Outside the data directory,
  # because a clone replaces what lies inside.
  # Unit: absolute path. Default: postgresql.user.conf below state_directory.
  #config: /etc/quorate/postgresql.conf

  # Your own lines of pg_hba.conf. They are read after the agent's.
  # Unit: absolute path. Default: pg_hba.user.conf below state_directory.
  #hba: /etc/quorate/pg_hba.conf

  # Superuser that the agent works as, over the private socket.
  # Unit: name. Default: postgres.
  superuser: postgres

  # Role that is made for applications, with the password of application.password.
  # Unit: name. Default: app.
  application_role: app

  # Database that is made for applications, owned by that role.
  # Unit: name. Default: app.
  application_database: app

  # May data that were there before this node's first start become the cluster's? If not, they are left alone, with the server that runs there.
  # quorate-agent adopt-check tells beforehand what would change.
  # Unit: true or false. Default: false.
  adopt: false

  # WAL that only this node had is copied before a rewind discards it. The copies take at most this much; beyond it the oldest go. What
  # alone is more is not rewound: a clone follows, which keeps the whole data directory.
  # Unit: size (kB, MB, GB, TB). Default: 16GB.
  divergent_wal_quota: 16GB

  # How long PostgreSQL may neither answer nor make progress before it is killed, and replaced if it is the primary. A disk that
  # completes no writes gets 4 s more. Raise it for storage that stalls: 15s tolerates a stall of 10 s.
  # Unit: duration (ms, s, min, h). Default: 5s.
  unresponsive_timeout: 5s

  # How long PostgreSQL may make progress without answering the agent, accepting a connection or flushing WAL. After that it is
  # treated like a server that hangs. Progress means that its processes use or wait for a processor, or that its disk completes writes.
  # Unit: duration (ms, s, min, h). Default: 5min.
  overload_timeout: 5min

# The right to be primary. The holder stops writing at duration minus margin after the last renewal that a majority logged.
lease:
  # After a primary's host is lost, writes resume about this much later. Shorter: faster, and less patient with slow disks.
  # Unit: duration (ms, s, min, h). Default: 6s.
  duration: 6s
  # How long before the end of its lease the holder stops writing. It pays for clocks that run apart (0.1 %) and for the time that the
  # guard needs to end PostgreSQL: at least 500ms + 2 x 0.1 % of the duration. A node whose guard needs longer keeps more.
  # Unit: duration (ms, s, min, h). Default: 1s.
  margin: 1s
  # At least three renewals fit into a lease, and a Raft election after a missed one.
  # Unit: duration (ms, s, min, h). Default: 1s.
  renewal_interval: 1s
  # How long this node's guard is taken to need at least to end PostgreSQL. The agent tries it on its machine; a node that is slower
  # than its margin pays for stops that much earlier, and is not promoted if too little is left of the lease. This node's own, not recorded.
  # Unit: duration (ms, s, min, h). Default: 500ms.
  guard_stop_time_floor: 500ms

# What an acknowledged write has reached. quorum: so many standbys that no automatic action loses it; a primary without standbys
# goes on when the cluster has recorded that it alone is electable. strict: as quorum, and without enough standbys nothing is
# acknowledged. async: the primary's disk; a failover may lose what no standby had received.
# Unit: quorum, strict or async. Default: quorum.
durability: quorum

# How many standbys have to acknowledge a write. With n, the primary and n - 1 standbys may be lost at the same instant. Fewer where
# there are fewer standbys, but never with durability strict; of no effect with async.
# Unit: whole number, 1 to 6. Default: 1.
acknowledgements: 1

# How much WAL an automatic failover may give up with durability async, as far as it is known. A standby that lacks more is not
# promoted.
# Unit: size (kB, MB, GB, TB). Default: 16MB.
max_lag_on_failover: 16MB

# Replace a primary whose host is lost or cut off after a silence of 1 s, without waiting for its lease to run out. Nothing acknowledged
# is lost. But until its lease would have ended the old primary may answer reads that are out of date, and take writes that are never
# acknowledged. Not with durability async. It counts when the cluster is founded, and cannot be changed afterwards.
# Unit: true or false. Default: false.
eager_failover: false

# What the agent does when PostgreSQL crashes on the primary and a standby could take over. A server that hangs, or whose disk
# accepts no writes, is always replaced. Each node uses its own values while it is the primary.
primary_crash:
  # auto: fail over, but restart PostgreSQL in place if durability is async, if no other healthy standby would remain, or if the
  # last failover was less than min_failover_interval ago. restart: always try a restart in place first. failover: always fail over.
  # Unit: auto, restart or failover. Default: auto.
  action: auto
  # Fail over after all if PostgreSQL is still starting, or still crashes within 10 s of each start, this long after the first
  # restart in place. A crash recovery that is advancing is not interrupted.
  # Unit: duration (ms, s, min, h). Default: 1min.
  restart_timeout: 1min
  # With action auto, a crash this soon after a failover leads to a restart in place. 0s disables this condition.
  # Unit: duration (ms, s, min, h). Default: 2min.
  min_failover_interval: 2min

# The replicated log.
raft:
  # Followers elect a new Raft leader after a silence between min and max. An election must end within 3 s, which the lease
  # counts on: at most 1200ms.
  # Unit: duration (ms, s, min, h). Default: 700ms.
  election_timeout_min: 700ms
  # Unit: duration (ms, s, min, h). Default: 1200ms.
  election_timeout_max: 1200ms
  # With less free space on the volume of raft_directory a primary switches over to a standby that has enough. The agent also
  # reserves this much (at most 256MB) in a file, which it releases when the volume is full.
  # Unit: size (kB, MB, GB, TB). Default: 64MB.
  min_free_space: 64MB

# How often agents tell each other role, position and health.
# Unit: duration (ms, s, min, h). Default: 500ms.
status_interval: 500ms
