# One node of a cluster: the agent, and the PostgreSQL and Java of the base's own distribution. Built by deploy/image/build.
#
# What changes rarely comes first: a change of Quorate makes the last layers anew, and nothing else.
ARG BASE=debian:bookworm-slim
FROM ${BASE}

# At least Java 17, which is not every suite's default.
ARG JAVA=default-jre-headless

# The user comes first, so that its number is the same in every image: volumes outlive them. No server is made with the package, and
# the private key that comes with it must not be the same wherever this image runs. Java's package links into a folder that slim bases lack.
RUN groupadd --system --gid 999 postgres \
    && useradd --system --uid 999 --gid 999 --home-dir /var/lib/postgresql --no-create-home --shell /bin/bash postgres \
    && mkdir -p /etc/postgresql-common /usr/share/man/man1 \
    && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.conf \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get -y --no-install-recommends install bash "${JAVA}" postgresql tini \
    && rm -f /etc/ssl/private/ssl-cert-snakeoil.key /etc/ssl/certs/ssl-cert-snakeoil.pem \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/*

# Three volumes, so that the loss of one is told from a new node by the others. PostgreSQL's data lies one level deeper: a clone puts the old
# directory aside under another name, which the top of a volume cannot be given.
RUN install -d -o postgres -g postgres -m 700 /var/lib/quorate/state /var/lib/quorate/raft /var/lib/quorate/postgres \
        /run/quorate /etc/quorate/secrets
VOLUME ["/var/lib/quorate/state", "/var/lib/quorate/raft", "/var/lib/quorate/postgres"]

COPY quorate-agent.yaml witness.yaml /etc/quorate/
ENV PATH=/opt/quorate/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    LANG=C.UTF-8 \
    PGDATA=/var/lib/quorate/postgres/data \
    AGENT_LOAD_PROTECTION=realtime,nice \
    QUORATE_CONFIG=/etc/quorate/quorate-agent.yaml \
    CLUSTERCTL_ENDPOINTS=127.0.0.1:7401

USER postgres
WORKDIR /var/lib/quorate
EXPOSE 5432 7400 7401 8008

# Does this node's agent answer? How the cluster is, is another question (clusterctl status): one lost node must not make the others ill.
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s --retries=2 \
    CMD ["clusterctl", "--endpoints=127.0.0.1:7401", "--timeout=3s", "version"]

# The first process collects the dead and passes signals on to the second, which ends the agent, then PostgreSQL.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/bin/tini", "--"]
CMD ["quorate-node"]

COPY quorate-node /usr/local/bin/
COPY quorate /opt/quorate

# An agent that was killed has to be back before its lease ends.
# Nothing depends on the records of classes.
USER root
RUN bash /opt/quorate/libexec/record-classes || echo "clusterctl will start more slowly"; \
    bash /opt/quorate/libexec/record-agent || echo "agents will start more slowly"
USER postgres
