package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.SessionOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Writes the replication timeouts that override the user's values for a limited time. Logical replication uses the same
 * parameters and fails with short values, so a primary normally has none of them. A standby sets
 * {@code wal_sender_timeout} in its own connection instead; see {@link SessionOptions#WAL_SENDER_TIMEOUT}.
 */
public final class ReplicationTimeouts {
    /**
     * The values of a server in recovery. It reconnects without delay, and replies often enough that a WAL sender that
     * was starved of CPU finds a recent reply. It waits for such a WAL sender, because TCP keepalives detect a lost
     * host within 5s.
     */
    static final Map<String, String> IN_RECOVERY = Map.of(
            "wal_receiver_status_interval", "2s",
            "wal_receiver_timeout", "60s",
            "wal_retrieve_retry_interval", "100ms");

    private static final String RECOVERY_LINES = IN_RECOVERY.entrySet().stream()
            .sorted(Map.Entry.comparingByKey())
            .map(each -> ConfigText.setting(each.getKey(), each.getValue()))
            .collect(Collectors.joining());

    /**
     * The limit for all replication clients. Standbys of earlier agents rely on it, and a role setting cannot replace
     * it, because physical WAL senders ignore those.
     */
    private static final String SERVER_WIDE_LINE = ConfigText.setting("wal_sender_timeout", "5s");

    /** The parameters that earlier agents refuse in the cluster-wide settings, and override on their own server. */
    private static final Set<String> RESERVED_BY_EARLIER_AGENTS = Set.of(
            "cluster_name",
            "recovery_target_action",
            "recovery_target_inclusive",
            "wal_receiver_create_temp_slot",
            "wal_receiver_status_interval",
            "wal_receiver_timeout",
            "wal_retrieve_retry_interval",
            "wal_sender_timeout");

    /** A WAL receiver that cannot write into a sparse segment crashes the server, so a volume with less space gets none. */
    private static final long FREE_BYTES_FOR_SPARSE_WAL = 2L << 30;

    private final ServerContext context;

    public ReplicationTimeouts(ServerContext context) {
        this.context = context;
    }

    public static boolean isReservedByEarlierAgents(String name) {
        return RESERVED_BY_EARLIER_AGENTS.contains(name);
    }

    /** Returns true if the setting would replace a value that a standby needs. */
    static boolean conflictsOnStandby(ForeignSetting setting) {
        String needed = IN_RECOVERY.get(setting.name().toLowerCase(Locale.ROOT));
        return needed != null && !needed.equals(setting.value());
    }

    /** Adds or removes the values of a server in recovery. Returns true if a reload is needed. */
    public boolean setInRecovery(boolean isInRecovery) throws IOException {
        synchronized (context.live()) {
            return write(isInRecovery, read(context.files().timeouts()).contains(SERVER_WIDE_LINE));
        }
    }

    /**
     * Adds or removes the server-wide {@code wal_sender_timeout}. Returns true if a reload is needed. Does nothing
     * before the server's first start.
     */
    public boolean setServerWideLimit(boolean isNeeded) throws IOException {
        synchronized (context.live()) {
            Path file = context.files().timeouts();
            String text = read(file);
            return Files.exists(file)
                    && text.contains(SERVER_WIDE_LINE) != isNeeded
                    && write(text.contains(RECOVERY_LINES), isNeeded);
        }
    }

    /**
     * Takes over the server-wide limit from a configuration that an earlier agent wrote, before that configuration is
     * replaced. The limit then stays until all other agents are known to have been upgraded.
     */
    void inheritServerWideLimit() throws IOException {
        synchronized (context.live()) {
            if (read(context.files().config()).contains(SERVER_WIDE_LINE)) {
                var _ = write(read(context.files().timeouts()).contains(RECOVERY_LINES), true);
            }
        }
    }

    /**
     * Turns {@code wal_init_zero} off until the next {@link #setInRecovery}, which the repair calls within seconds. A
     * new timeline has no recycled segment, so the standby would write and flush a whole one before it confirms any WAL.
     */
    public void skipZeroFilling() throws IOException {
        synchronized (context.live()) {
            Path file = context.files().timeouts();
            if (read(file).equals(RECOVERY_LINES)
                    && context.files().wal().toFile().getUsableSpace() >= FREE_BYTES_FOR_SPARSE_WAL) {
                context.writer().writeForThisRun(file, RECOVERY_LINES + ConfigText.setting("wal_init_zero", "off"));
            }
        }
    }

    private boolean write(boolean isInRecovery, boolean hasServerWideLimit) throws IOException {
        return context.writer()
                .writeChangedForThisRun(
                        context.files().timeouts(),
                        (isInRecovery ? RECOVERY_LINES : "") + (hasServerWideLimit ? SERVER_WIDE_LINE : ""));
    }

    private static String read(Path file) throws IOException {
        return Files.exists(file) ? RawText.read(file) : "";
    }
}
