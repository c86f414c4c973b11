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

/** The WAL archive that this node's server feeds as a primary. Used by one thread but for {@link #mark}. */
public final class ServerArchive {
    private static final Logger LOG = LoggerFactory.getLogger(ServerArchive.class);

    private final ServerContext on;
    private final ArchiveSuccession succession;

    public ServerArchive(ServerContext on) {
        this.on = on;
        this.succession = new ArchiveSuccession(on);
    }

    /**
     * It has all WAL before this position, and the history files of all timelines up to this one; empty while that is not known. Callable from any
     * thread.
     */
    public Optional<WalPosition> mark() {
        return succession.mark();
    }

    /** Reads the mark again, because a stop of the server may have advanced it. */
    public void refreshMark() throws IOException {
        succession.refreshMark();
    }

    /** Ends the work of a primary when another node has been promoted. */
    public void standBy() {
        succession.disinherit();
    }

    /** The primary says so of the archive. */
    public void heard(WalPosition whole) throws IOException {
        succession.heard(whole);
    }

    /** Whether the next look should not wait for its time. Asks no server. */
    public boolean isLookDue() throws IOException {
        return succession.isLookDue();
    }

    /** Does the same as {@link #look(List, ArchiveReports, Duration)} when no other node reports. */
    public List<String> look(List<Promotion> promotions, Duration limit) throws IOException {
        return look(promotions, ArchiveReports.NONE, limit);
    }

    /**
     * On the primary: sees to what those before it had not archived. Does nothing to a server that lets no session begin.
     *
     * @param promotions that are recorded
     * @return what was done, as sentences
     * @throws IOException when it cannot be seen to now; to be tried again
     */
    public List<String> look(List<Promotion> promotions, ArchiveReports reports, Duration limit) throws IOException {
        try (ServerSession session = on.sessions().open(Deadline.in(limit))) {
            return look(session, promotions, reports);
        } catch (SQLException refused) {
            // Whoever looks at the server tells that.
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
            throw new IOException("the WAL archive cannot be looked after: " + e.getMessage(), e);
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }
}
