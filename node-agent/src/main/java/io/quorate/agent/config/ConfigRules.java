package io.quorate.agent.config;

import io.quorate.agent.config.AgentConfig.Directories;
import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.common.Quantities;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.LeaseArithmetic;
import io.quorate.consensus.model.MemberKind;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Checks the constraints between settings. A constraint is checked only if all of its settings could be parsed. */
final class ConfigRules {
    /**
     * The maximum length of the state directory's path in bytes. A Unix socket path is limited to 107 bytes, and the
     * socket's path below the state directory needs the rest.
     */
    static final int MAX_STATE_DIRECTORY_BYTES = 70;

    private final SettingValues values;
    private final long dataPeers;
    private final boolean expectsCertificateAuthority;

    /**
     * Creates the checks for one configuration.
     *
     * @param dataPeers the number of peers that run PostgreSQL
     * @param expectsCertificateAuthority true if the secrets have not been written yet but will include a certificate authority
     */
    ConfigRules(SettingValues values, long dataPeers, boolean expectsCertificateAuthority) {
        this.expectsCertificateAuthority = expectsCertificateAuthority;
        this.values = values;
        this.dataPeers = dataPeers;
    }

    void check() {
        lease();
        raft();
        durability();
        postgres();
        transport(Schema.LISTEN_RAFT);
        transport(Schema.LISTEN_API);
        https();
        ports();
        directories();
    }

    private void lease() {
        Optional<Duration> duration = values.find(Schema.LEASE_DURATION);
        Optional<Duration> margin = values.find(Schema.LEASE_MARGIN);
        Optional<Duration> renewal = values.find(Schema.LEASE_RENEWAL_INTERVAL);
        if (duration.isEmpty() || margin.isEmpty() || renewal.isEmpty()) {
            return;
        }
        try {
            ClusterSettings defaults = ClusterSettings.DEFAULT;
            new ClusterSettings(
                    duration.get(),
                    margin.get(),
                    renewal.get(),
                    defaults.durability(),
                    defaults.acknowledgements(),
                    defaults.maxLagOnFailoverBytes());
        } catch (IllegalArgumentException e) {
            values.reportError(
                    Stream.of(Schema.LEASE_DURATION, Schema.LEASE_MARGIN, Schema.LEASE_RENEWAL_INTERVAL)
                            .filter(values::isSpecified)
                            .findFirst()
                            .orElse(Schema.LEASE_DURATION),
                    "unsafe lease timing: " + e.getMessage());
            return;
        }
        values.find(Schema.LEASE_GUARD_STOP_TIME_FLOOR)
                .ifPresent(floor -> guardStopTime(floor, duration.get(), margin.get(), renewal.get()));
    }

    /** Rejects a guard stop time that is too long for the lease, because the node could never become primary. */
    private void guardStopTime(Duration floor, Duration duration, Duration margin, Duration renewal) {
        Duration needed = LeaseArithmetic.minimumMargin(duration, floor);
        Duration effectiveMargin = needed.compareTo(margin) > 0 ? needed : margin;
        Duration minimum = LeaseArithmetic.minimumDuration(effectiveMargin, renewal);
        if (duration.compareTo(minimum) < 0) {
            values.reportError(
                    Schema.LEASE_GUARD_STOP_TIME_FLOOR,
                    "invalid value \"" + Quantities.of(floor) + "\": it requires a lease of at least "
                            + Quantities.of(minimum) + ", but the lease is " + Quantities.of(duration)
                            + ". Reduce this setting or increase lease.duration");
        }
    }

    private void raft() {
        Optional<Duration> min = values.find(Schema.RAFT_ELECTION_TIMEOUT_MIN);
        Optional<Duration> max = values.find(Schema.RAFT_ELECTION_TIMEOUT_MAX);
        if (min.isPresent() && max.isPresent() && min.get().compareTo(max.get()) >= 0) {
            values.reportError(
                    Schema.RAFT_ELECTION_TIMEOUT_MAX,
                    "invalid value \"" + Quantities.of(max.get())
                            + "\": expected more than raft.election_timeout_min, which is " + Quantities.of(min.get())
                            + " (equal timeouts cause split votes)");
        }
    }

    /**
     * Checks the durability settings. A cluster in strict mode that can never have enough standbys would never
     * acknowledge a write.
     */
    private void durability() {
        boolean isStrict =
                values.find(Schema.DURABILITY).filter(Durability.STRICT::equals).isPresent();
        Optional<Integer> configured = values.find(Schema.ACKNOWLEDGEMENTS);
        long standbys = dataPeers - 1;
        if (isStrict && dataPeers > 0 && configured.isPresent() && configured.get() > standbys) {
            values.reportError(
                    Schema.ACKNOWLEDGEMENTS,
                    "invalid value \"" + configured.get() + "\" with durability strict: expected at most " + standbys
                            + ", the number of standbys in peers. Reduce this setting or use durability quorum");
        }
        if (values.find(Schema.EAGER_FAILOVER).orElse(false)
                && values.find(Schema.DURABILITY).equals(Optional.of(Durability.ASYNC))) {
            values.reportError(
                    Schema.EAGER_FAILOVER,
                    "invalid value \"true\" with durability async, where only the lease stops the old primary from acknowledging writes: set it to false, or use durability quorum or strict");
        }
    }

    private void postgres() {
        boolean isWitness = values.find(Schema.KIND)
                .filter(kind -> kind == MemberKind.WITNESS)
                .isPresent();
        if (isWitness) {
            Schema.within(Schema.NODE_SETTINGS, "postgres.").values().stream()
                    .filter(values::isSpecified)
                    .forEach(setting ->
                            values.reportError(setting, "a witness does not run PostgreSQL: remove this setting"));
            return;
        }
        if (values.isMissing(Schema.POSTGRES_DATA) && values.find(Schema.KIND).isPresent()) {
            values.reportError(
                    Schema.POSTGRES_DATA,
                    "the setting is missing: expected " + Format.PATH.expected()
                            + " (or set kind: witness for a node without PostgreSQL)");
        }
        if (values.find(Schema.POSTGRES_SUPERUSER).equals(values.find(Schema.POSTGRES_APPLICATION_ROLE))) {
            values.find(Schema.POSTGRES_SUPERUSER)
                    .ifPresent(role -> values.reportError(
                            Schema.POSTGRES_APPLICATION_ROLE,
                            "invalid value \"" + role + "\": expected a role other than the superuser"));
        }
        SlotLists slots = SlotLists.of(values);
        slots.drop().stream()
                .filter(slots.keep()::contains)
                .sorted()
                .findFirst()
                .ifPresent(slot -> values.reportError(
                        Schema.POSTGRES_DROP_SLOTS,
                        "slot \"" + slot + "\" is also listed in postgres.keep_slots: expected it in one list only"));
        outsideData(Schema.POSTGRES_CONFIG, values.find(Schema.POSTGRES_CONFIG));
        outsideData(Schema.POSTGRES_HBA, values.find(Schema.POSTGRES_HBA));
        outsideData(
                Schema.POSTGRES_LOG,
                ServerLogConfig.of(values.find(Schema.POSTGRES_LOG), Optional.empty())
                        .file());
    }

    private void outsideData(Setting<?> setting, Optional<Path> file) {
        Optional<Path> data = values.find(Schema.POSTGRES_DATA);
        if (data.isPresent() && file.isPresent() && file.get().startsWith(data.get())) {
            values.reportError(
                    setting,
                    "invalid value \"" + file.get() + "\": expected a file outside postgres.data (" + data.get()
                            + "), because a clone or a rewind replaces the contents of that directory");
        }
    }

    private void transport(Setting<Address> setting) {
        Optional<Address> address = values.find(setting);
        if (address.isPresent()
                && !address.get().isLoopback()
                && !hasCertificateAuthority()
                && values.find(Schema.TRANSPORT).isEmpty()) {
            values.reportError(
                    setting,
                    "address " + address.get()
                            + " is reachable from other machines without encryption or authentication, and anyone who can reach this port can promote a node. Use a loopback address; or enable TLS (create a certificate authority once with 'quorate-agent secrets --directory DIR', and copy DIR to the secrets_directory of every node); or set 'transport: plaintext' if only the nodes can reach this network");
        }
    }

    private boolean hasCertificateAuthority() {
        return expectsCertificateAuthority
                || values.find(Schema.SECRETS_DIRECTORY)
                        .filter(secrets -> values.find(Schema.STATE_DIRECTORY)
                                .filter(state -> CertificateAuthority.isNeeded(secrets, state))
                                .isPresent())
                        .isPresent();
    }

    private void https() {
        boolean hasCertificate = !values.isMissing(Schema.HTTP_CERT_FILE);
        if (!hasCertificate && !values.isMissing(Schema.HTTP_KEY_FILE)) {
            values.reportError(Schema.HTTP_KEY_FILE, "the key has no certificate: also set http.cert_file");
        }
        Optional<Boolean> isTls = values.find(Schema.HTTP_TLS);
        if (hasCertificate && isTls.equals(Optional.of(false))) {
            values.reportError(
                    Schema.HTTP_TLS,
                    "invalid value \"false\" with http.cert_file, which would have no effect: remove one of the two settings");
        }
        boolean hasOwnCertificate =
                hasCertificateAuthority() && values.find(Schema.TRANSPORT).isEmpty();
        if (!hasCertificate && !hasOwnCertificate && isTls.equals(Optional.of(true))) {
            values.reportError(
                    Schema.HTTP_TLS,
                    "this node has no certificate of its own, because the agents do not use TLS: set http.cert_file, or enable TLS between the agents");
        }
    }

    private void ports() {
        List<Setting<Address>> settings = List.of(
                Schema.LISTEN_RAFT, Schema.LISTEN_API, Schema.POSTGRES_LISTEN, Schema.LISTEN_HTTP, Schema.LISTEN_ROLE);
        for (int i = 0; i < settings.size(); i++) {
            for (Setting<Address> other : settings.subList(i + 1, settings.size())) {
                collision(settings.get(i), other);
            }
        }
    }

    private void collision(Setting<Address> one, Setting<Address> other) {
        Optional<Address> first = values.find(one);
        Optional<Address> second = values.find(other);
        if (first.isPresent() && second.isPresent() && first.get().collidesWith(second.get())) {
            values.reportError(
                    other,
                    "address " + second.get() + " conflicts with " + one.path() + " (" + first.get()
                            + "): use a different port");
        }
    }

    private void directories() {
        List<DirectoryRules.Named> named = new ArrayList<>();
        Stream.of(
                        Schema.STATE_DIRECTORY,
                        Schema.RAFT_DIRECTORY,
                        Schema.SECRETS_DIRECTORY,
                        Schema.LEASE_DIRECTORY,
                        Schema.POSTGRES_DATA)
                .forEach(setting ->
                        values.find(setting).ifPresent(path -> named.add(new DirectoryRules.Named(setting, path))));
        DirectoryRules.overlaps(named, UnaryOperator.identity())
                .forEach(overlap -> values.reportError(overlap.setting(), overlap.message()));
        values.find(Schema.STATE_DIRECTORY).ifPresent(this::stateDirectory);
    }

    private void stateDirectory(Path state) {
        int bytes = state.toString().getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_STATE_DIRECTORY_BYTES) {
            values.reportError(
                    Schema.STATE_DIRECTORY,
                    "the path \"" + state + "\" is " + bytes + " bytes long: expected at most "
                            + MAX_STATE_DIRECTORY_BYTES
                            + ", because the directory contains a Unix socket, whose path is limited to 107 bytes");
        }
        Path reserved = new Directories(state, state, state, state).postgres();
        Stream.of(Schema.RAFT_DIRECTORY, Schema.SECRETS_DIRECTORY, Schema.LEASE_DIRECTORY, Schema.POSTGRES_DATA)
                .filter(setting -> values.find(setting)
                        .filter(path -> path.startsWith(reserved))
                        .isPresent())
                .forEach(
                        setting -> values.reportError(
                                setting,
                                "the directory is inside " + reserved
                                        + ", which is reserved for the PostgreSQL files that the agent manages: choose another directory"));
    }
}
