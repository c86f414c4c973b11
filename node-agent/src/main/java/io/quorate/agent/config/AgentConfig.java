package io.quorate.agent.config;

import io.quorate.agent.observation.CrashPolicy;
import io.quorate.agent.pki.Authority;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.agent.postgres.ReservedSpace;
import io.quorate.agent.postgres.ResponseTimeouts;
import io.quorate.agent.postgres.ServerConfig;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Everything that one agent was told, checked. Comes from {@link ConfigFile}.
 *
 * @param members the voters of the first topology, this node among them; after the founding the recorded topology counts
 * @param postgres empty for a witness
 * @param cluster name of the cluster, by the rule of {@link NodeId}
 * @param clusterSettings proposed when the cluster is founded; afterwards the recorded ones count
 * @param guardStopTimeFloor what this node's guard is taken to need at least, however fast it was when tried
 * @param statusInterval how often soft state is sent to the other agents
 * @param isPlaintext the file says {@code transport: plaintext}: no TLS, whatever lies among the secrets
 */
public record AgentConfig(
        String cluster,
        NodeId node,
        Directories directories,
        List<Member> members,
        ListenAddresses listen,
        Optional<PostgresConfig> postgres,
        Hooks hooks,
        CrashPolicy crashPolicy,
        ClusterSettings clusterSettings,
        Duration guardStopTimeFloor,
        RaftSettings raft,
        Duration statusInterval,
        boolean isPlaintext) {

    public AgentConfig {
        members = List.copyOf(members);
    }

    /** This node in the first topology. */
    public Member self() {
        return members.stream()
                .filter(member -> member.id().equals(node))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(node + " is not among its peers"));
    }

    /**
     * Where others find the HTTP interface: on the host of this node's API when it listens on every address. Empty without one. An address
     * that only this machine reaches is told as it is.
     */
    public Optional<String> httpUrl() {
        Address api = Address.parse(self().apiAddress());
        return listen.http()
                .map(address -> "http://" + (address.isWildcard() ? api.withPort(address.port()) : address));
    }

    /** With the deadline elsewhere. */
    public AgentConfig withLease(Path directory) {
        return new AgentConfig(
                cluster,
                node,
                new Directories(directories.state(), directories.raft(), directories.secrets(), directory),
                members,
                listen,
                postgres,
                hooks,
                crashPolicy,
                clusterSettings,
                guardStopTimeFloor,
                raft,
                statusInterval,
                isPlaintext);
    }

    /** Settings of the cluster to be founded. */
    public ClusterSettings toClusterSettings() {
        return clusterSettings;
    }

    /**
     * What the adapter of PostgreSQL must know.
     *
     * @throws IllegalStateException on a witness, or when no binaries were found, which {@link StartChecks} reports before
     */
    public ServerConfig toServerSettings() {
        PostgresConfig server =
                postgres.orElseThrow(() -> new IllegalStateException(node + " is a witness: it has no PostgreSQL"));
        return new ServerConfig(
                cluster,
                node,
                server.binaries().orElseThrow(() -> new IllegalStateException("PostgreSQL's programs were not found")),
                server.data(),
                directories.postgres(),
                server.listen().host(),
                server.listen().port(),
                server.config(),
                server.hba(),
                server.superuser(),
                directories.secrets(),
                server.applicationRole(),
                server.applicationDatabase(),
                server.divergentWalQuota(),
                new ReservedSpace(directories.raft(), raft.minFreeSpaceBytes()),
                certificate(),
                server.timeouts(),
                hooks.onRoleChange());
    }

    /** This node's own, as soon as it is made; empty without TLS. */
    private Optional<Path> certificate() {
        boolean hasTls = !isPlaintext && Authority.isNeeded(directories.secrets(), directories.state());
        return hasTls ? Optional.of(NodeIdentity.fileIn(directories.tls())) : Optional.empty();
    }

    /**
     * Where the agent keeps what; absolute. None lies inside another except below the state directory.
     *
     * @param state the founding word, the marker "initialised", what the agent writes for its PostgreSQL
     * @param raft the replicated log; losing it means coming back as a new member
     * @param secrets password files, mode 0600
     * @param lease the deadline that the guard reads; memory (tmpfs) is best
     */
    public record Directories(Path state, Path raft, Path secrets, Path lease) {

        /** What this node shows of itself, and what clusterctl needs on this machine. */
        public Path tls() {
            return state.resolve("tls");
        }

        /** The agent's own files of PostgreSQL: managed configuration, private socket. */
        public Path postgres() {
            return state.resolve("postgres");
        }
    }

    /**
     * Where the agent itself listens: for its peers on loopback, unless they speak TLS or the file says {@code transport: plaintext}.
     *
     * @param http for load balancers and monitoring, on any address; empty when it has no HTTP interface
     * @param role where whoever connects is told the node's role in one word; empty when there is no such port
     */
    public record ListenAddresses(Address raft, Address api, Optional<Address> http, Optional<Address> role) {}

    /**
     * The operator's programs. They come from this node's own file, never from what the cluster agrees on.
     *
     * @param timeout of one call
     */
    public record Hooks(Optional<Path> onRoleChange, Duration timeout) {}

    /**
     * Timing and space of the replicated log.
     *
     * @param minFreeSpaceBytes below this the volume of the Raft directory counts as full
     */
    public record RaftSettings(Duration electionTimeoutMin, Duration electionTimeoutMax, long minFreeSpaceBytes) {}

    /**
     * This node's PostgreSQL.
     *
     * @param binaries directory of postgres, pg_ctl and the others; empty when none was named and none was found
     * @param config the user's own settings
     * @param hba the user's own pg_hba lines
     * @param adopt a data directory with content may be taken over by the founding of a cluster
     * @param divergentWalQuota bytes that the copies of WAL which rewinds discarded may take
     */
    public record PostgresConfig(
            Path data,
            Optional<Path> binaries,
            Address listen,
            Path config,
            Path hba,
            String superuser,
            String applicationRole,
            String applicationDatabase,
            boolean adopt,
            long divergentWalQuota,
            ResponseTimeouts timeouts) {}
}
