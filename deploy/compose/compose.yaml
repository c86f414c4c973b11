# A three-node cluster on one machine, for evaluating Quorate. Each node has its own address and volumes. See README.md in this directory.
#
# Only PostgreSQL, the API and HTTP are published, and only on loopback.

x-cluster: &cluster
  CLUSTERCTL_ENDPOINTS: n1:7401,n2:7401,n3:7401
  QUORATE_CLUSTER: compose
  QUORATE_PEERS: |
    - {name: n1, raft: "n1:7400", api: "n1:7401", postgres: "n1:5432"}
    - {name: n2, raft: "n2:7400", api: "n2:7401", postgres: "n2:5432"}
    - {name: n3, raft: "n3:7400", api: "n3:7401", postgres: "n3:5432"}

# Static host entries, because the container engine does not resolve the name of a stopped container.
x-names: &names
  - "n1:${QUORATE_NET:-10.213.87}.11"
  - "n2:${QUORATE_NET:-10.213.87}.12"
  - "n3:${QUORATE_NET:-10.213.87}.13"

x-image: &image
  image: ${QUORATE_IMAGE:-quorate:dev}

# After "docker kill" or "docker stop", a node stays down until "docker start". A node that exits on its own or with the machine is
# restarted. It starts as a fenced standby, so an early restart is safe, and a late restart only leaves the cluster with one standby fewer.
#
# Bootstrapping needs a response from every node, and an initialized node rejects it. Leaving --bootstrap set never creates a second cluster.
x-node: &node
  <<: *image
  command: [quorate-node, --bootstrap]
  restart: unless-stopped
  # The node stops waiting on its own if its checkpoint or shutdown stalls.
  stop_grace_period: 30m
  extra_hosts: *names
  depends_on:
    secrets: {condition: service_completed_successfully}
  # For PostgreSQL's parallel queries; the engine's default is 64 MB.
  shm_size: 256m
  # The lease deadline is kept in memory, so that a slow disk cannot delay its updates.
  tmpfs: ["/run/quorate:uid=999,gid=999,mode=700"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Limits the size of the container logs, which are not rotated otherwise.
  logging: {driver: json-file, options: {max-size: 16m, max-file: "2"}}

services:
  # Generates the passwords and the certificate authority once, then exits.
  secrets:
    <<: *image
    container_name: quorate-secrets
    command: [quorate-agent, secrets, --directory, /etc/quorate/secrets]
    network_mode: none
    volumes: ["secrets:/etc/quorate/secrets"]
    # Replaces the volumes of the image. Otherwise, every "down" would leave three anonymous volumes behind.
    tmpfs: [/var/lib/quorate/state, /var/lib/quorate/raft, /var/lib/quorate/postgres]

  n1:
    <<: *node
    container_name: quorate-n1
    hostname: n1
    environment: {<<: *cluster, QUORATE_NODE: n1}
    ports:
      - "127.0.0.1:${QUORATE_PORT_N1:-5551}:5432"
      - "127.0.0.1:${QUORATE_API_PORT_N1:-5651}:7401"
      - "127.0.0.1:${QUORATE_HTTP_PORT_N1:-5851}:8008"
    networks: {cluster: {ipv4_address: "${QUORATE_NET:-10.213.87}.11"}}
    volumes:
      - n1-state:/var/lib/quorate/state
      - n1-raft:/var/lib/quorate/raft
      - n1-postgres:/var/lib/quorate/postgres
      - secrets:/etc/quorate/secrets:ro

  n2:
    <<: *node
    container_name: quorate-n2
    hostname: n2
    environment: {<<: *cluster, QUORATE_NODE: n2}
    ports:
      - "127.0.0.1:${QUORATE_PORT_N2:-5552}:5432"
      - "127.0.0.1:${QUORATE_API_PORT_N2:-5652}:7401"
      - "127.0.0.1:${QUORATE_HTTP_PORT_N2:-5852}:8008"
    networks: {cluster: {ipv4_address: "${QUORATE_NET:-10.213.87}.12"}}
    volumes:
      - n2-state:/var/lib/quorate/state
      - n2-raft:/var/lib/quorate/raft
      - n2-postgres:/var/lib/quorate/postgres
      - secrets:/etc/quorate/secrets:ro

  n3:
    <<: *node
    container_name: quorate-n3
    hostname: n3
    environment: {<<: *cluster, QUORATE_NODE: n3}
    ports:
      - "127.0.0.1:${QUORATE_PORT_N3:-5553}:5432"
      - "127.0.0.1:${QUORATE_API_PORT_N3:-5653}:7401"
      - "127.0.0.1:${QUORATE_HTTP_PORT_N3:-5853}:8008"
    networks: {cluster: {ipv4_address: "${QUORATE_NET:-10.213.87}.13"}}
    volumes:
      - n3-state:/var/lib/quorate/state
      - n3-raft:/var/lib/quorate/raft
      - n3-postgres:/var/lib/quorate/postgres
      - secrets:/etc/quorate/secrets:ro

  # Use the next two services with "docker compose run". They connect to whichever nodes are running.
  clusterctl:
    <<: *image
    profiles: [tools]
    entrypoint: [clusterctl]
    command: [status]
    environment: *cluster
    # The first agent stores a client certificate in this volume, and clusterctl authenticates with it.
    volumes: ["n1-state:/var/lib/quorate/state:ro"]
    networks: [cluster]
    extra_hosts: *names

  psql:
    <<: *image
    profiles: [tools]
    # psql cannot read the password file directly.
    entrypoint: [bash, -c, 'PGPASSWORD=$$(</etc/quorate/secrets/application.password) exec psql "$$@"', psql]
    environment: {PGHOST: "n1,n2,n3", PGTARGETSESSIONATTRS: read-write, PGCONNECT_TIMEOUT: "5", PGUSER: app, PGDATABASE: app}
    networks: [cluster]
    extra_hosts: *names
    volumes: ["secrets:/etc/quorate/secrets:ro"]

# The addresses of the nodes stay reserved while they are down. Other containers get addresses from the upper half of the subnet.
networks:
  cluster:
    name: quorate
    ipam:
      config:
        - subnet: "${QUORATE_NET:-10.213.87}.0/24"
          ip_range: "${QUORATE_NET:-10.213.87}.128/25"

volumes:
  secrets:
  n1-state:
  n1-raft:
  n1-postgres:
  n2-state:
  n2-raft:
  n2-postgres:
  n3-state:
  n3-raft:
  n3-postgres:
