# Image of a cluster node: the agent, with Java and with PostgreSQL from the base image's distribution. Built by deploy/image/build.
#
# Layers that rarely change come first, so that a change to Quorate rebuilds only the last layers.
ARG BASE=debian:bookworm-slim
FROM ${BASE}

# The package with Java 25 or later. Debian 12 has none, so for that base the name is empty, and the directory java holds a runtime.
ARG JAVA=openjdk-25-jre-headless

# The user is created first so that its UID is the same in every image, because volumes outlive images. The PostgreSQL package must not
# create a cluster, and the private key installed with it is removed so that containers do not share it. The Java package creates links in
# a directory that slim base images lack.
RUN groupadd --system --gid 999 postgres \
    && useradd --system --uid 999 --gid 999 --home-dir /var/lib/postgresql --no-create-home --shell /bin/bash postgres \
    && mkdir -p /etc/postgresql-common /usr/share/man/man1 \
    && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.conf \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get -y --no-install-recommends install bash ${JAVA} postgresql tini \
    && rm -f /etc/ssl/private/ssl-cert-snakeoil.key /etc/ssl/certs/ssl-cert-snakeoil.pem \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/*
COPY java /

# With three volumes, the agent can distinguish the loss of one volume from a new node. The data directory is one level below its volume,
# because a clone renames the old data directory and a mount point cannot be renamed.
RUN install -d -o postgres -g postgres -m 700 /var/lib/quorate/state /var/lib/quorate/raft /var/lib/quorate/postgres \
        /run/quorate /etc/quorate/secrets
VOLUME ["/var/lib/quorate/state", "/var/lib/quorate/raft", "/var/lib/quorate/postgres"]

COPY quorate-agent.yaml witness.yaml /etc/quorate/
ENV PATH=/opt/quorate/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    LANG=C.UTF-8 \
    PGDATA=/var/lib/quorate/postgres/data \
    AGENT_LOAD_PROTECTION=realtime,nice \
    QUORATE_CONFIG=/etc/quorate/quorate-agent.yaml \
    CLUSTERCTL_ENDPOINTS=127.0.0.1:7401 \
    CLUSTERCTL_LOCAL_SOCKET=on

USER postgres
WORKDIR /var/lib/quorate
EXPOSE 5432 7400 7401 8008

# Checks only that this node's agent responds, so that one failed node does not make the others unhealthy. For cluster health, use
# clusterctl status.
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s --retries=2 \
    CMD ["clusterctl", "--endpoints=127.0.0.1:7401", "--timeout=3s", "version"]

# tini reaps zombie processes and forwards signals to quorate-node, which stops the agent and then PostgreSQL.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/bin/tini", "--"]
CMD ["quorate-node"]

COPY quorate-node /usr/local/bin/
COPY quorate /opt/quorate

# Class data sharing archives speed up startup, because a killed agent must restart before its lease expires.
# The programs also work without the archives.
USER root
RUN bash /opt/quorate/libexec/record-classes || echo "clusterctl will start more slowly"; \
    bash /opt/quorate/libexec/record-agent || echo "agents will start more slowly"
USER postgres
