package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.config.AppliedSettings;
import io.quorate.agent.postgres.config.ArchivePlaceholder;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.common.ArchiveSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Determines whether this node archives WAL with an archiver from its own files, or lacks one. This class is not thread-safe. */
public final class OwnArchiver {
    private final ServerContext context;
    private final WalSegments wal;
    private Optional<Instant> checkedStatus = Optional.empty();

    public OwnArchiver(ServerContext context) {
        this.context = context;
        this.wal = new WalSegments(context.files().wal());
    }

    /**
     * Returns true if such an archiver has archived a file of the timeline after the given time. The evidence is in
     * archive_status, so that it needs no session and outlasts the shutdown in a switchover. The call costs one stat
     * unless that directory has changed since the last call that returned false.
     *
     * @param timeline a timeline that this node has written, because a standby marks what it receives as archived too
     */
    public boolean hasArchived(Timeline timeline, Instant after) throws IOException {
        Optional<Instant> status = wal.statusChangedAt();
        if (status.equals(checkedStatus)) {
            return false;
        }
        // The placeholder has handled the files that were archived before the archiver was configured.
        Optional<Instant> configured = new ArchivePlaceholder(context).ownArchiverChangedAt();
        if (configured.isPresent()
                && wal.hasArchivedAfter(timeline, configured.get().isAfter(after) ? configured.get() : after)) {
            return true;
        }
        checkedStatus = status;
        return false;
    }

    /** Returns a problem if a primary has no archiver, although it retains WAL for one or its cluster has an archive. */
    public List<String> absence(ServerSession session) throws IOException, SQLException {
        if (session.isTrue("SELECT " + ArchiveTakeover.IS_ARCHIVING)) {
            return List.of();
        }
        SettingsVersion recorded = context.shared().recorded();
        ArchiveSettings clusterWide = new ArchiveSettings(recorded.settings().parameters());
        if (clusterWide.reliesOnNodes()) {
            return List.of("the primary has no archiver, although an earlier one has archived WAL with its own"
                    + " archive_command or archive_library: the archive receives no more WAL");
        }
        // The server may be about to get the cluster-wide archiver, or the placeholder.
        boolean isChanging = (clusterWide.hasArchiver() && AppliedSettings.inForce(session) != recorded.number())
                || new ArchivePlaceholder(context).isAllowed();
        return isChanging
                        || !session.isTrue(
                                "SELECT current_setting('archive_mode') <> 'off' AND " + ArchivePlaceholder.IS_ABSENT)
                ? List.of()
                : List.of("the primary has no archiver: archive_mode is on, but archive_command is empty, so WAL"
                        + " accumulates in pg_wal");
    }
}
