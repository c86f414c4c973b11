package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.MissingVolume;
import io.quorate.agent.postgres.datadir.NeededDirectory;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rejoin.CloneLayout;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.ClusterState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the volumes regularly, and reports the missing ones as defects. The observer also checks those of a stopped server. It
 * does not check a running one, which a hanging tablespace would then make appear unresponsive.
 */
final class VolumeMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(VolumeMonitor.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

    /** A standby may not have replayed the creation of a tablespace yet, so only a primary can show that it was dropped. */
    private static final String IS_DROPPED =
            "SELECT 1 WHERE NOT pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_tablespace WHERE oid = ";

    private final ServerContext context;
    private final LongSupplier nanoTime;
    private long nextCheck;
    private volatile Map<Defect.Key, String> usedTablespaces = Map.of();

    VolumeMonitor(ServerContext context, LongSupplier nanoTime) {
        this.context = context;
        this.nanoTime = nanoTime;
        this.nextCheck = nanoTime.getAsLong();
    }

    /** Runs the check if it is due. Blocks while a volume hangs. */
    void poll() {
        if (nanoTime.getAsLong() - nextCheck < 0) {
            return;
        }
        try {
            if (context.processes().postmaster().isPresent()) {
                context.volumes().noteRunning();
            }
            context.volumes().check();
            findUsedTablespaces();
            findDroppedTablespaces();
        } catch (IOException | UncheckedIOException | SQLException | OperationFailed e) {
            LOG.atDebug().setCause(e).log("could not determine whether a missing tablespace is still needed");
        }
        nextCheck = nanoTime.getAsLong() + INTERVAL.toNanos();
    }

    /** Publishes each tablespace under the subjects of both defects that another node can have: a missing directory and a missing link. */
    private void findUsedTablespaces() throws IOException {
        Map<Defect.Key, String> used = new HashMap<>();
        for (NeededDirectory tablespace :
                NeededDirectory.tablespacesWithRelations(context.files().data())) {
            for (String subject : List.of(
                    subject(tablespace),
                    "pg_tblspc/" + tablespace.tablespaceOid().orElseThrow())) {
                used.put(new Defect.Key(Defect.Kind.VOLUME, subject), Fitness.PRESENT);
            }
        }
        usedTablespaces = used;
    }

    /** Returns the tablespaces that hold a relation on this node, as a part of {@link Fitness#platform}. Never blocks. */
    Map<Defect.Key, String> usedTablespaces() {
        return usedTablespaces;
    }

    private static String subject(NeededDirectory directory) {
        return CloneLayout.original(directory.path()).toString();
    }

    /** Asks the primary, because this node keeps its link to a tablespace until it has replayed the drop. */
    private void findDroppedTablespaces() throws IOException, SQLException, OperationFailed {
        List<String> oids = context.volumes().missing().stream()
                .flatMap(fault -> fault.directory().tablespaceOid().stream())
                .filter(oid -> oid.matches("[0-9]{1,10}"))
                .toList();
        Optional<ClusterState> withPrimary = context.cluster()
                .get()
                .filter(state -> state.followed()
                        .filter(primary ->
                                !primary.holder().equals(context.settings().node()))
                        .isPresent());
        if (oids.isEmpty() || withPrimary.isEmpty()) {
            return;
        }
        try (ServerSession primary = context.sessions()
                .openUpstream(
                        Upstream.of(withPrimary.get(), Map.of()),
                        context.secrets().replicationPassword(),
                        Deadline.in(QUERY_TIMEOUT))) {
            for (String oid : oids) {
                if (!primary.rows(IS_DROPPED + oid + ")").isEmpty()) {
                    context.volumes().noteDropped(oid);
                }
            }
        }
    }

    /** Returns the defects that the last check found. Never blocks. */
    List<Defect> defects() {
        List<MissingVolume> missing = context.volumes().missing();
        Optional<String> ofData = missing.stream()
                .filter(fault -> fault.directory().isData())
                .map(MissingVolume::mountPoint)
                .findFirst();
        return missing.stream()
                .filter(fault -> fault.directory().isData() || !ofData.equals(Optional.of(fault.mountPoint())))
                .map(this::defect)
                .toList();
    }

    private Defect defect(MissingVolume fault) {
        NeededDirectory directory = fault.directory();
        String what = describe(directory) + " in " + directory.path();
        String reinit = "'clusterctl reinit " + context.settings().node() + "'";
        String cause = switch (fault.cause()) {
            case UNMOUNTED -> what + " is missing, because no volume is mounted at " + fault.mountPoint();
            case REPLACED -> what + " is missing or incomplete on the volume that is mounted at " + fault.mountPoint();
            case REMOVED -> what + " is missing";
            case UNREADABLE -> what + " cannot be read";
            case UNKNOWN -> what + " is missing or incomplete, perhaps because its volume is not mounted";
        };
        String repair = switch (fault.cause()) {
            case UNMOUNTED -> "mount the volume, or give it up with " + reinit + " on a standby";
            case REPLACED ->
                "wait for the automatic clone, which begins when another node with that data is the primary";
            case REMOVED -> "put the directory back, or rebuild the node as a standby with " + reinit;
            case UNREADABLE -> "check the disk, and the owner and the permissions of that directory";
            case UNKNOWN -> "mount the volume, or rebuild the node as a standby with " + reinit;
        };
        String lost = switch (fault.cause()) {
            case REPLACED, REMOVED -> directory.purpose();
            case UNMOUNTED, UNREADABLE, UNKNOWN -> "";
        };
        return new Defect(Defect.Kind.VOLUME, subject(directory), "", cause, repair, lost);
    }

    private static String describe(NeededDirectory directory) {
        if (directory.isData()) {
            return "the data directory";
        }
        return directory
                .tablespaceOid()
                .map(oid -> "tablespace " + oid)
                .orElse(directory.isWal() ? "the WAL" : "directory " + directory.purpose());
    }
}
