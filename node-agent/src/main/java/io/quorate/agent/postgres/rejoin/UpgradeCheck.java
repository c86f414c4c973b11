package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.Findings;
import io.quorate.agent.postgres.UpgradeOrder;
import io.quorate.agent.postgres.access.DataDirectoryLook;
import io.quorate.agent.postgres.access.Deadline;
import io.quorate.agent.postgres.access.OperationFailed;
import io.quorate.agent.postgres.access.PostgresPrograms;
import io.quorate.agent.postgres.access.ServerSession;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsTrial;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What speaks against another major release on this node, primary or standby, before anything is made for it. */
public final class UpgradeCheck {
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Duration COUNTING = Duration.ofMinutes(2);
    /** An empty database system, and its first WAL. */
    private static final long EMPTY_SYSTEM = 100L << 20;

    private static final String SLOTS =
            "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary";

    private final ServerContext on;
    private final UpgradeOrder order;

    public UpgradeCheck(ServerContext on, UpgradeOrder order) {
        this.on = on;
        this.order = order;
    }

    public Findings findings(Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        new DirectoryPlaces(on).requireRenamable();
        if (order.restore().isPresent()) {
            // RestoreRun checks the rest on the primary.
            return Findings.NONE;
        }
        int present = DataDirectoryLook.majorVersion(on.files().data())
                .orElseThrow(() -> new OperationFailed(
                        "there is no data directory in " + on.files().data()));
        if (order.backTo().isPresent()) {
            ReturnCheck check = new ReturnCheck(on, order, present);
            return isStandby(deadline) ? check.ofStandby(deadline) : check.ofPrimary(deadline);
        }
        return Findings.of(upgradeObstacles(present, deadline));
    }

    /** Adds the remedy to the complaints of another version of PostgreSQL about the configuration. */
    static List<String> settingObstacles(List<String> complaints, int version) {
        return complaints.stream()
                .map(problem -> "PostgreSQL " + version + " does not take the settings: " + problem
                        + " ('clusterctl settings set --reset NAME', ALTER SYSTEM RESET, or this node's own file)")
                .toList();
    }

    private List<String> upgradeObstacles(int present, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (order.release() <= present) {
            return List.of("the data are of PostgreSQL " + present + " already: expected a later release than that");
        }
        PostgresPrograms later = on.programs().ofRelease(order.release(), deadline);
        List<String> found = new ArrayList<>(settingObstacles(
                new SettingsTrial(on).problemsWith(later, order.release(), deadline), order.release()));
        try (ServerSession session = on.sessions().open(deadline.atMost(COUNTING))) {
            boolean isStandby = session.isTrue("SELECT pg_is_in_recovery()");
            found.addAll(isStandby ? List.of() : slots(session));
            shortage(session, isStandby).ifPresent(found::add);
        }
        return found;
    }

    /** It is cloned anew, whatever the primary does. */
    private boolean isStandby(Deadline deadline) throws SQLException {
        try (ServerSession session = on.sessions().open(deadline.atMost(CONNECT))) {
            return session.isTrue("SELECT pg_is_in_recovery()");
        }
    }

    private static List<String> slots(ServerSession session) throws SQLException {
        return session.rows(SLOTS).stream()
                .map(
                        row -> "the logical slot " + row.get(0).orElseThrow()
                                + " would not come with the data, and its consumer would lack changes: take it out first"
                                + " ('clusterctl settings set --remove-slot', or pg_drop_replication_slot), and give the consumer a new copy afterwards")
                .toList();
    }

    private Optional<String> shortage(ServerSession session, boolean isStandby) throws IOException, SQLException {
        Map<String, Long> sizes = SourceSize.of(session);
        CloneRoom room = new CloneRoom();
        room.add(on.files().upgrading(), EMPTY_SYSTEM);
        room.add(on.settings().reserved());
        if (!order.isLinked() || isStandby) {
            for (Map.Entry<String, Long> size : sizes.entrySet()) {
                boolean isMain = size.getKey().equals(SourceSize.MAIN);
                room.add(isMain ? on.files().upgrading() : Path.of(size.getKey()), size.getValue());
            }
        }
        return room.shortage()
                .map(shortage -> "there is no room for a copy of the data: " + shortage
                        + (isStandby || order.isLinked() ? "" : "; --link needs none, and has no way back"));
    }
}
