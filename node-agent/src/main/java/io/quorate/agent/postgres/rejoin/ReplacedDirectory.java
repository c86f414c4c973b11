package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the data directory that a clone replaces. It is retained with all its WAL, and the WAL that only this node
 * had is summarized if possible. A failure to summarize never fails the clone, because no data is lost without the
 * summary.
 */
final class ReplacedDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(ReplacedDirectory.class);
    private static final Duration CONNECT = Duration.ofSeconds(5);

    private final ServerContext on;
    private final KeptAside kept;
    private final Path pending;

    ReplacedDirectory(ServerContext on) {
        this.on = on;
        this.kept = KeptAside.of(on);
        this.pending = on.files().divergent().resolve("pending.txt");
    }

    /**
     * Writes the summary before the first change, so that it survives an interrupted and repeated clone. A directory
     * that is unfinished, or was not shut down cleanly, can no longer be summarized, so the summary of an earlier
     * attempt is kept. The very file that the summary needs may be the reason why the directory is being replaced.
     */
    void describe(Upstream upstream, ServerSnapshot before, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        kept.removeUnfinishedCopies();
        if (DataDirectoryLook.state(on.files(), on.rejoin()) != DataDirectory.PRESENT) {
            return;
        }
        on.writer().delete(pending);
        String password = on.secrets().replicationPassword();
        try (ServerSession session = on.sessions().openUpstream(upstream, password, deadline.atMost(CONNECT))) {
            Optional<DivergenceSummary> summary = new DivergentWal(on).describe(upstream, session, before, deadline);
            if (summary.isPresent()) {
                on.writer().makeDirectory(on.files().divergent());
                on.writer().write(pending, summary.get().text());
            }
        } catch (SQLException | OperationFailed | IOException e) {
            LOG.atInfo()
                    .addKeyValue("node", on.settings().node())
                    .log(
                            "could not determine whether the data directory to be replaced contains WAL that no other node has: {}",
                            e.toString());
        }
    }

    /** Deletes the summary of an earlier attempt, which does not describe this data. */
    void forget() throws IOException {
        on.writer().delete(pending);
    }

    /** Stores the summary together with the new path of the retained directory. */
    void settle(Optional<Path> aside) throws IOException {
        if (aside.isEmpty() || Files.notExists(pending)) {
            return;
        }
        String text = Files.readString(pending);
        Path copying = kept.beginCopies();
        on.writer()
                .write(
                        copying.resolve(DivergenceSummary.FILE),
                        text + DivergenceSummary.PLACE + ": " + aside.get().resolve("pg_wal") + "\n");
        Path place = kept.settle(copying);
        on.writer().delete(pending);
        Optional<DivergenceSummary> summary = DivergenceSummary.parse(text);
        if (summary.isPresent()) {
            kept.index().kept(String.valueOf(place.getFileName()), KeptAside.bytesBelow(place), summary.get());
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("operation", "clone")
                    .log("the clone discards {}; it is retained in {}", WalWords.of(summary.get()), aside.get());
        }
    }

    /**
     * Reports the size and location of the retained directory. The clone has already succeeded, so a failure here is
     * only logged.
     */
    void tell(Upstream upstream, Optional<Path> aside) {
        LOG.atInfo()
                .addKeyValue("node", on.settings().node())
                .addKeyValue("upstream", upstream.node())
                .log(
                        "clone completed; previous data directory: {}",
                        aside.map(Path::toString).orElse("none"));
        try {
            if (aside.isPresent()) {
                long bytes = KeptAside.bytesBelow(aside.get());
                List<Path> inUse = LinkedDirectories.of(on.files().data());
                for (Path elsewhere : LinkedDirectories.of(aside.get())) {
                    bytes += KeptAside.bytesBelow(elsewhere, inUse);
                }
                kept.index().moved(aside.get(), bytes);
            }
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .setCause(e)
                    .log("could not measure the size of the retained data directory");
        }
        KeptReport.of(on).refresh();
    }
}
