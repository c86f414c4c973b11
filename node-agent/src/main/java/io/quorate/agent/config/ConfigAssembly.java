package io.quorate.agent.config;

import io.quorate.agent.config.AgentConfig.Directories;
import io.quorate.agent.config.AgentConfig.ListenAddresses;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.config.AgentConfig.RaftSettings;
import io.quorate.agent.config.LoadedConfig.EffectiveValue;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.server.InitdbConfig;
import io.quorate.agent.core.server.ResponseTimeouts;
import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Builds a validated configuration from the parsed setting values. It derives the defaults that depend on other
 * settings, checks the rules between settings, and creates the configuration records.
 */
final class ConfigAssembly {
    private final SettingValues values;
    private final List<SettingValues> peers;
    private final ConfigErrors problems;
    private final PostgresBinaries binaries;
    private final boolean expectsCertificateAuthority;
    private final PeerRules peerRules;

    /**
     * Creates the assembly for one configuration file.
     *
     * @param expectsCertificateAuthority true if the secrets have not been written yet but will include a certificate authority
     */
    ConfigAssembly(
            SettingValues values,
            List<SettingValues> peers,
            ConfigErrors problems,
            PostgresBinaries binaries,
            boolean expectsCertificateAuthority) {
        this.expectsCertificateAuthority = expectsCertificateAuthority;
        this.values = values;
        this.peers = List.copyOf(peers);
        this.problems = problems;
        this.binaries = binaries;
        this.peerRules = new PeerRules(values, peers);
    }

    LoadedConfig assemble() throws ConfigException {
        deriveDirectories();
        values.derive(Schema.HTTP_TLS, !values.isMissing(Schema.HTTP_CERT_FILE));
        peerRules.own().ifPresent(this::deriveFromOwnEntry);
        peerRules.check();
        long dataPeers = peers.stream()
                .filter(peer -> peer.find(PeerSettings.POSTGRES).isPresent())
                .count();
        new ConfigRules(values, dataPeers, expectsCertificateAuthority).check();
        problems.throwIfAny();
        return new LoadedConfig(config(), effective(), warnings());
    }

    private void deriveDirectories() {
        values.find(Schema.STATE_DIRECTORY).ifPresent(state -> {
            values.derive(Schema.RAFT_DIRECTORY, state.resolve("raft"));
            values.derive(Schema.SECRETS_DIRECTORY, state.resolve("secrets"));
            values.derive(Schema.LEASE_DIRECTORY, state.resolve("lease"));
        });
        if (isWitness()) {
            return;
        }
        values.find(Schema.STATE_DIRECTORY).ifPresent(state -> {
            values.derive(Schema.POSTGRES_CONFIG, state.resolve("postgresql.user.conf"));
            values.derive(Schema.POSTGRES_HBA, state.resolve("pg_hba.user.conf"));
        });
        values.find(Schema.POSTGRES_DATA)
                .flatMap(binaries::find)
                .ifPresent(found -> values.derive(Schema.POSTGRES_BINARIES, found));
    }

    private void deriveFromOwnEntry(SettingValues own) {
        own.find(PeerSettings.LOAD_BALANCE).ifPresent(is -> values.derive(Schema.LOAD_BALANCE, is));
        own.find(PeerSettings.RAFT).ifPresent(address -> values.derive(Schema.LISTEN_RAFT, address));
        own.find(PeerSettings.API).ifPresent(address -> values.derive(Schema.LISTEN_API, address));
        if (!isWitness()) {
            own.find(PeerSettings.POSTGRES).ifPresent(address -> values.derive(Schema.POSTGRES_LISTEN, address));
        }
    }

    private boolean isWitness() {
        return values.find(Schema.KIND)
                .filter(kind -> kind == MemberKind.WITNESS)
                .isPresent();
    }

    private AgentConfig config() {
        return new AgentConfig(
                values.get(Schema.CLUSTER),
                values.get(Schema.NODE),
                directories(),
                peers.stream().map(PeerSettings::member).toList(),
                new ListenAddresses(
                        values.get(Schema.LISTEN_RAFT),
                        values.get(Schema.LISTEN_API),
                        values.find(Schema.LISTEN_HTTP),
                        values.find(Schema.LISTEN_ROLE),
                        httpTls()),
                isWitness() ? Optional.empty() : Optional.of(postgres()),
                new AgentConfig.Hooks(values.find(Schema.HOOKS_ON_ROLE_CHANGE), values.get(Schema.HOOKS_TIMEOUT)),
                crashPolicy(),
                new ClusterSettings(
                        values.get(Schema.LEASE_DURATION),
                        values.get(Schema.LEASE_MARGIN),
                        values.get(Schema.LEASE_RENEWAL_INTERVAL),
                        values.get(Schema.DURABILITY),
                        values.get(Schema.ACKNOWLEDGEMENTS),
                        values.get(Schema.MAX_LAG_ON_FAILOVER),
                        values.get(Schema.EAGER_FAILOVER)),
                values.get(Schema.LEASE_GUARD_STOP_TIME_FLOOR),
                new RaftSettings(
                        values.get(Schema.RAFT_ELECTION_TIMEOUT_MIN),
                        values.get(Schema.RAFT_ELECTION_TIMEOUT_MAX),
                        values.get(Schema.RAFT_MIN_FREE_SPACE)),
                values.get(Schema.STATUS_INTERVAL),
                notLoadBalanced(),
                values.specified(),
                values.find(Schema.TRANSPORT).isPresent());
    }

    private Set<NodeId> notLoadBalanced() {
        NodeId self = values.get(Schema.NODE);
        return peers.stream()
                .filter(peer -> !(peer.get(PeerSettings.NAME).equals(self)
                        ? values.get(Schema.LOAD_BALANCE)
                        : peer.get(PeerSettings.LOAD_BALANCE)))
                .map(peer -> peer.get(PeerSettings.NAME))
                .collect(Collectors.toSet());
    }

    private Optional<AgentConfig.HttpTls> httpTls() {
        if (!values.get(Schema.HTTP_TLS)) {
            return Optional.empty();
        }
        Path certificate = values.find(Schema.HTTP_CERT_FILE)
                .orElseGet(() -> NodeIdentity.fileIn(directories().tls()));
        return Optional.of(new AgentConfig.HttpTls(
                certificate, values.find(Schema.HTTP_KEY_FILE).orElse(certificate)));
    }

    private CrashPolicy crashPolicy() {
        return new CrashPolicy(
                values.get(Schema.PRIMARY_CRASH_ACTION),
                values.get(Schema.PRIMARY_CRASH_RESTART_TIMEOUT),
                values.get(Schema.PRIMARY_CRASH_MIN_FAILOVER_INTERVAL));
    }

    private Directories directories() {
        return new Directories(
                values.get(Schema.STATE_DIRECTORY),
                values.get(Schema.RAFT_DIRECTORY),
                values.get(Schema.SECRETS_DIRECTORY),
                values.get(Schema.LEASE_DIRECTORY));
    }

    private PostgresConfig postgres() {
        return new PostgresConfig(
                values.get(Schema.POSTGRES_DATA),
                values.find(Schema.POSTGRES_BINARIES),
                values.get(Schema.POSTGRES_LISTEN),
                values.get(Schema.POSTGRES_CONFIG),
                values.get(Schema.POSTGRES_HBA),
                values.get(Schema.POSTGRES_SUPERUSER),
                values.get(Schema.POSTGRES_APPLICATION_ROLE),
                values.get(Schema.POSTGRES_APPLICATION_DATABASE),
                values.get(Schema.POSTGRES_CREATE_APPLICATION),
                values.get(Schema.POSTGRES_ADOPT),
                SlotLists.of(values),
                values.get(Schema.POSTGRES_DIVERGENT_WAL_QUOTA),
                values.find(Schema.POSTGRES_CLONE_MAX_RATE).orElse(0L),
                new ResponseTimeouts(
                        values.get(Schema.POSTGRES_UNRESPONSIVE_TIMEOUT), values.get(Schema.POSTGRES_OVERLOAD_TIMEOUT)),
                ServerLogConfig.of(values.find(Schema.POSTGRES_LOG), values.find(Schema.POSTGRES_LOG_MAX_SIZE)),
                values.get(Schema.POSTGRES_LOCAL_CLIENTS),
                new InitdbConfig(
                        values.get(Schema.POSTGRES_LOCALE),
                        values.get(Schema.POSTGRES_ENCODING),
                        values.get(Schema.POSTGRES_WAL_SEGMENT_SIZE),
                        values.find(Schema.POSTGRES_WAL_DIRECTORY)));
    }

    private List<EffectiveValue> effective() {
        List<EffectiveValue> effective = new ArrayList<>(values.effective(Schema.NODE_SETTINGS.stream()
                .filter(setting -> !isWitness() || !isPostgres(setting))
                .toList()));
        peers.forEach(peer -> effective.addAll(peer.effective(PeerSettings.ALL)));
        return effective;
    }

    private static boolean isPostgres(Setting<?> setting) {
        return setting.path().startsWith("postgres.");
    }

    private List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        long voters = peers.stream()
                .filter(peer -> peer.find(PeerSettings.VOTER).orElse(true))
                .count();
        if (voters % 2 == 0) {
            warnings.add("peers: " + voters + " voters tolerate no more node failures than " + (voters - 1)
                    + " voters: an odd number is recommended");
        }
        if (voters == 1) {
            warnings.add("peers: the cluster has only one voter, so failover is not possible");
        }
        if (values.get(Schema.HTTP_TLS) && values.isMissing(Schema.LISTEN_HTTP)) {
            warnings.add("http.tls: HTTPS has no effect, because listen.http is not set");
        }
        // This is only a warning, because a running agent matters more to the cluster than the hook does.
        values.find(Schema.HOOKS_ON_ROLE_CHANGE)
                .filter(program -> !Files.isRegularFile(program) || !Files.isExecutable(program))
                .ifPresent(program -> warnings.add(Schema.HOOKS_ON_ROLE_CHANGE.path() + ": \"" + program
                        + "\" is not executable: expected the path of one program, without arguments"));
        return warnings;
    }
}
