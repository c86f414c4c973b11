package io.quorate.agent.config;

import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.server.InitdbConfig;
import io.quorate.agent.core.server.LocalClients;
import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ResponseTimeouts;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin;
import io.quorate.consensus.model.SourceLogin.ClearText;
import io.quorate.consensus.model.SourceLogin.Verification;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The validated configuration of one agent, as read by {@link ConfigFile}.
 *
 * @param members the initial voters, including this node; once the cluster is created, the members in the Raft log take
 *     precedence
 * @param postgres the PostgreSQL settings; empty for a witness
 * @param cluster the cluster name, which follows the same rules as a {@link NodeId}
 * @param clusterSettings the settings that are proposed when the cluster is created; afterwards, those in the Raft log
 *     take precedence
 * @param guardStopTimeFloor the minimum time that this node's guard is assumed to need to kill PostgreSQL, even if the
 *     measured time is shorter
 * @param statusInterval how often this node sends its status to the other agents
 * @param notLoadBalanced the nodes with {@code load_balance: false}, whose health checks for standbys fail
 * @param specified the settings that the file or the environment gives a value other than the default, by path and
 *     formatted as in the file
 * @param isPlaintext true if the file specifies {@code transport: plaintext}, which disables TLS even if the secrets
 *     include a certificate authority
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
        Set<NodeId> notLoadBalanced,
        Map<String, String> specified,
        boolean isPlaintext) {

    public AgentConfig {
        members = List.copyOf(members);
        notLoadBalanced = Set.copyOf(notLoadBalanced);
        specified = Map.copyOf(specified);
    }

    /** Returns this node's entry in the initial member list. */
    public Member self() {
        return members.stream()
                .filter(member -> member.id().equals(node))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("node " + node + " is not listed in peers"));
    }

    /**
     * Returns the URL at which others can reach the HTTP interface, or empty if there is none. If the interface listens
     * on the wildcard address, the URL uses the host of this node's API address. A loopback address is returned
     * unchanged.
     */
    public Optional<String> httpUrl() {
        Address api = Address.parse(self().apiAddress());
        String scheme = listen.httpTls().isPresent() ? "https://" : "http://";
        return listen.http().map(address -> scheme + (address.isWildcard() ? api.withPort(address.port()) : address));
    }

    /** Returns the source with which a standby cluster is created. Afterwards, the Raft log takes precedence. */
    public Optional<Source> source() {
        String stanza = specified.getOrDefault(Schema.SOURCE_STANZA.path(), "");
        return Optional.ofNullable(specified.get(Schema.SOURCE_HOSTS.path()))
                .map(hosts -> new Source(
                        ConnectionString.hostList(hosts),
                        specified.containsKey(Schema.SOURCE_REQUIRE_TLS.path()),
                        stanza,
                        stanza.isEmpty() ? "" : specified.getOrDefault(Schema.SOURCE_REPOSITORY.path(), ""),
                        sourceLogin()));
    }

    private SourceLogin sourceLogin() {
        String root = specified.getOrDefault(Schema.SOURCE_CA_FILE.path(), "");
        String certificate = specified.getOrDefault(Schema.SOURCE_CERT_FILE.path(), "");
        Verification verification =
                specified.containsKey(Schema.SOURCE_VERIFY_NAME.path()) ? Verification.CA : Verification.FULL;
        return new SourceLogin(
                root.isEmpty() ? Verification.NONE : verification,
                root,
                certificate,
                certificate.isEmpty() ? "" : specified.getOrDefault(Schema.SOURCE_KEY_FILE.path(), certificate),
                specified.containsKey(Schema.SOURCE_CLEAR_TEXT.path()) ? ClearText.ALLOWED : ClearText.REFUSED);
    }

    /** Returns a copy of this configuration with a different lease directory. */
    public AgentConfig withLeaseDirectory(Path directory) {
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
                notLoadBalanced,
                specified,
                isPlaintext);
    }

    /** Returns the settings with which the cluster is created. */
    public ClusterSettings toClusterSettings() {
        return clusterSettings;
    }

    /**
     * Returns the configuration for the PostgreSQL adapter.
     *
     * @throws IllegalStateException on a witness, or if the PostgreSQL programs were not found, which
     *     {@link StartChecks} reports earlier
     */
    public ServerConfig toServerSettings() {
        PostgresConfig server = postgres.orElseThrow(
                () -> new IllegalStateException(node + " is a witness and does not run PostgreSQL"));
        return new ServerConfig(
                cluster,
                node,
                server.binaries()
                        .orElseThrow(() -> new IllegalStateException("could not find the PostgreSQL programs")),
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
                server.createsApplication(),
                server.divergentWalQuota(),
                new ReservedSpace(directories.raft(), raft.minFreeSpaceBytes()),
                certificate(),
                server.timeouts(),
                hooks.onRoleChange(),
                server.log(),
                new LocalClients(server.hasLocalClients(), isPortShared(server.listen())),
                server.initdb());
    }

    /** Returns true if a peer uses this node's port on another loopback address, and therefore on this host. */
    private boolean isPortShared(Address own) {
        return members.stream()
                .filter(peer -> peer.isData() && !peer.id().equals(node))
                .map(peer -> Address.parse(peer.postgresAddress()))
                .anyMatch(other -> other.isLoopback() && other.port() == own.port());
    }

    /**
     * Returns the path of this node's certificate, which may not have been created yet. Returns empty if TLS is not
     * used.
     */
    private Optional<Path> certificate() {
        boolean hasTls = !isPlaintext && CertificateAuthority.isNeeded(directories.secrets(), directories.state());
        return hasTls ? Optional.of(NodeIdentity.fileIn(directories.tls())) : Optional.empty();
    }

    /**
     * The agent's directories, as absolute paths. No directory is inside another one, except that all may be inside the
     * state directory.
     *
     * @param state contains the bootstrap state file, the "initialised" marker, and the files that the agent generates
     *     for PostgreSQL
     * @param raft contains the Raft log; a node that loses it must rejoin as a new member
     * @param secrets contains the password files, with mode 0600
     * @param lease contains the lease deadline that the guard reads; it should be in memory (tmpfs)
     */
    public record Directories(Path state, Path raft, Path secrets, Path lease) {
        /** Returns the file that records what the Raft directory must contain. */
        public Path raftMarker() {
            return state.resolve("raft-marker");
        }
        /**
         * Returns the directory for this node's certificate and for the client certificate file that clusterctl uses on
         * this machine.
         */
        public Path tls() {
            return state.resolve("tls");
        }

        /**
         * Returns the directory for the PostgreSQL files that the agent owns: the managed configuration and the private
         * socket.
         */
        public Path postgres() {
            return state.resolve("postgres");
        }
    }

    /**
     * The addresses on which the agent listens. The Raft and API addresses must be loopback addresses, unless TLS is
     * used or the file specifies {@code transport: plaintext}.
     *
     * @param http the address for load balancers and monitoring, which may be any address; empty if there is no HTTP
     *     interface
     * @param role the address that sends the node's role as one word to every connecting client; empty if there is no
     *     such port
     * @param httpTls the files with which the HTTP interface serves HTTPS; empty for plain HTTP
     */
    public record ListenAddresses(
            Address raft, Address api, Optional<Address> http, Optional<Address> role, Optional<HttpTls> httpTls) {}

    /** The PEM files of the HTTPS port. They may be the same file, and need not exist yet. */
    public record HttpTls(Path certificate, Path key) {}

    /**
     * The hook programs that the operator has configured. They always come from this node's own configuration file,
     * never from the Raft log.
     *
     * @param timeout the time limit for one call of a hook
     */
    public record Hooks(Optional<Path> onRoleChange, Duration timeout) {}

    /**
     * The timing and disk space settings of the Raft log.
     *
     * @param minFreeSpaceBytes the free space below which the volume of the Raft directory counts as full
     */
    public record RaftSettings(Duration electionTimeoutMin, Duration electionTimeoutMax, long minFreeSpaceBytes) {}

    /**
     * The settings of this node's PostgreSQL server.
     *
     * @param binaries the directory that contains postgres, pg_ctl and the other programs; empty if none was configured
     *     or found
     * @param config the file with the user's own PostgreSQL parameters
     * @param hba the file with the user's own pg_hba.conf rules
     * @param adopt true if an existing data directory may be adopted when the cluster is created
     * @param divergentWalQuota the maximum size in bytes of the retained copies of WAL that rewinds have discarded
     * @param cloneMaxRate the default rate limit of a clone in bytes per second; 0 for none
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
            boolean createsApplication,
            boolean adopt,
            SlotLists adoptedSlots,
            long divergentWalQuota,
            long cloneMaxRate,
            ResponseTimeouts timeouts,
            ServerLogConfig log,
            boolean hasLocalClients,
            InitdbConfig initdb) {}
}
