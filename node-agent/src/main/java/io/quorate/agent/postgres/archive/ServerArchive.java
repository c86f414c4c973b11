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
 * for {@link #mark}.
 */
public final class ServerArchive {
    private static final Logger LOG = LoggerFactory.getLogger(ServerArchive.class);

    private final ServerContext on;
    private final ArchiveSuccession succession;

    public ServerArchive(ServerContext on) {
        this.on = on;
        this.succession = new ArchiveSuccession(on);
    }

    /**
     * Returns the archive mark, or empty while it is unknown. The archive has all WAL before this position, and the
     * history files of all timelines up to this one. May be called from any thread.
     */
    public Optional<WalPosition> mark() {
        return succession.mark();
    }

    /** Reads the mark again, because a stop of the server may have advanced it. */
    public void refreshMark() throws IOException {
        succession.refreshMark();
    }

    /** Stops the primary's archiving work when another node has been promoted. */
    public void standBy() {
        succession.disinherit();
    }

    /** Stores the archive mark that the primary has reported. */
    public void heard(WalPosition whole) throws IOException {
        succession.heard(whole);
    }

    /** Returns true if the next poll should run without waiting for its interval. Does not query the server. */
    public boolean isLookDue() throws IOException {
        return succession.isLookDue();
    }

    /** Does the same as {@link #look(List, ArchiveReports, Duration)} when no other node reports. */
    public List<String> look(List<Promotion> promotions, Duration limit) throws IOException {
        return look(promotions, ArchiveReports.NONE, limit);
    }

    /**
     * Archives, on the primary, what previous primaries did not archive. Does nothing if no session can be opened.
     *
     * @param promotions the promotions recorded in the Raft log
     * @return messages that describe what was done
     * @throws IOException if that is not possible now; the caller should retry
     */
    public List<String> look(List<Promotion> promotions, ArchiveReports reports, Duration limit) throws IOException {
        try (ServerSession session = on.sessions().open(Deadline.in(limit))) {
            return look(session, promotions, reports);
        } catch (SQLException refused) {
            // The server observer reports the connection failure.
            return List.of();
        }
    }

    private List<String> look(ServerSession session, List<Promotion> promotions, ArchiveReports reports)
            throws IOException {
        try {
            List<String> done = succession.look(session, promotions, reports);
            done.forEach(what ->
                    LOG.atInfo().addKeyValue("node", on.settings().node()).log(what));
            return done;
        } catch (SQLException e) {
            throw new IOException("could not reconcile the WAL archive: " + e.getMessage(), e);
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }
}
