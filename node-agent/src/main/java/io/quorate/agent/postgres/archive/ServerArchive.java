package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the WAL archive that this node's server writes to as a primary. Only one thread may use an instance, except
 * where noted.
 */
public final class ServerArchive {
    private static final Logger LOG = LoggerFactory.getLogger(ServerArchive.class);

    private final ServerContext context;
    private final ArchiveTakeover takeover;
    private final ArchiveSlot slot;
    private boolean isPolled;

    public ServerArchive(ServerContext context) {
        this.context = context;
        this.takeover = new ArchiveTakeover(context);
        this.slot = new ArchiveSlot(context);
    }

    /**
     * Returns the archive mark, or empty while it is unknown. The archive has all WAL before this position, and the
     * history files of all timelines up to this one. May be called from any thread.
     */
    public Optional<WalPosition> mark() {
        return takeover.mark();
    }

    /** Reads the mark again, because a stop of the server may have advanced it. */
    public void refreshMark() throws IOException {
        takeover.refreshMark();
    }

    /** Stops the primary's archiving work when another node has been promoted. */
    public void standBy() {
        takeover.endTakeover();
    }

    /** Stores the archive mark that the primary has reported. */
    public void recordPrimaryMark(WalPosition archivedUpTo) throws IOException {
        takeover.recordPrimaryMark(archivedUpTo);
    }

    /**
     * Makes a standby retain the WAL from the mark on; see {@link ArchiveSlot}. Returns false, without opening a session,
     * if this node has neither a mark nor the slot.
     *
     * @param mayCreate false on the node that the Raft log records as the primary
     */
    public boolean retainUnarchivedWal(boolean mayCreate, Duration limit) throws IOException {
        boolean isNeeded = slot.exists() || (mayCreate && mark().isPresent());
        if (isNeeded) {
            changeSlot(session -> slot.hold(session, mark()), limit);
        }
        return isNeeded;
    }

    /** Drops the {@link ArchiveSlot}, because nothing will advance it. Returns false if there is no such slot. */
    public boolean releaseUnarchivedWal(Duration limit) throws IOException {
        boolean exists = slot.exists();
        if (exists) {
            changeSlot(ArchiveSlot::drop, limit);
        }
        return exists;
    }

    /**
     * Drops the {@link ArchiveSlot} if it could fill the disk of a server that keeps running without an agent. May be called
     * from any thread.
     */
    public void prepareAgentExit(Duration limit) throws IOException {
        if (slot.exists()) {
            changeSlot(slot::dropUnlessLimited, limit);
        }
    }

    private interface SlotChange {
        void apply(ServerSession session) throws IOException, SQLException;
    }

    private void changeSlot(SlotChange change, Duration limit) throws IOException {
        ServerSession opened;
        try {
            opened = context.sessions().openQuickly(Deadline.in(limit));
        } catch (SQLException refused) {
            // The server observer reports the connection failure.
            return;
        }
        try (ServerSession session = opened) {
            change.apply(session);
        } catch (SQLException e) {
            throw new IOException("could not update replication slot " + ArchiveSlot.NAME + ": " + e.getMessage(), e);
        }
    }

    /** Returns true if the next poll should run without waiting for its interval. Does not query the server. */
    public boolean isPollDue() throws IOException {
        return takeover.isPollDue();
    }

    /** Returns true if the last poll has found a primary that archives its WAL. */
    public boolean isArchiving() {
        return takeover.isActive();
    }

    /** Returns true if the last poll has reached the server and succeeded. */
    public boolean isPolled() {
        return isPolled;
    }

    /** Does the same as {@link #poll(List, ArchiveReports, Duration)} when no other node reports. */
    public List<String> poll(List<Promotion> promotions, Duration limit) throws IOException {
        return poll(promotions, ArchiveReports.NONE, limit);
    }

    /**
     * Archives, on the primary, what previous primaries did not archive. Does nothing if no session can be opened.
     *
     * @param promotions the promotions recorded in the Raft log
     * @return messages that describe what was done
     * @throws IOException if that is not possible now; the caller should retry
     */
    public List<String> poll(List<Promotion> promotions, ArchiveReports reports, Duration limit) throws IOException {
        isPolled = false;
        try (ServerSession session = context.sessions().open(Deadline.in(limit))) {
            return look(session, promotions, reports);
        } catch (SQLException refused) {
            // The server observer reports the connection failure.
            return List.of();
        }
    }

    private List<String> look(ServerSession session, List<Promotion> promotions, ArchiveReports reports)
            throws IOException {
        try {
            boolean isSlotObsolete = slot.exists() && !session.isTrue("SELECT pg_is_in_recovery()");
            List<String> done = takeover.poll(session, promotions, reports);
            if (isSlotObsolete) {
                // The takeover has marked the inherited segments as unarchived, so PostgreSQL keeps them.
                ArchiveSlot.drop(session);
            }
            done.forEach(what ->
                    LOG.atInfo().addKeyValue("node", context.settings().node()).log(what));
            isPolled = true;
            return done;
        } catch (SQLException e) {
            throw new IOException("could not reconcile the WAL archive: " + e.getMessage(), e);
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }
}
