package io.quorate.agent.postgres.rewind;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Problems.ProgressNote;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamRefusal;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Detects within seconds that the recovery of a rewound server cannot finish. The server accepts no connections yet, so the segment that it reads
 * is taken from the title of its startup process. When recovery stays in a segment that is incomplete on this node, the source is asked for it.
 * If the source has removed it, the segments are fetched from the archive from then on, a little ahead of recovery.
 */
public final class RecoveryWatch {
    private static final Pattern TITLE = Pattern.compile("\\bstartup +(?:recovering|waiting for) ([0-9A-F]{24})\\b");
    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final Duration STALL = Duration.ofSeconds(3);
    private static final Duration CONNECT = Duration.ofSeconds(3);

    /** Allows for a restart of the source. After that the rewind is resumed from whichever node is then the primary. */
    private static final Duration SOURCE_OUTAGE = Duration.ofSeconds(15);

    /** A title alternates between the timelines that may hold a segment, so only the rest of the name is compared. */
    private static final int TIMELINE_DIGITS = 8;

    private final ServerContext context;
    private final Upstream upstream;
    private final WalPosition target;
    private final WalFiles local;
    private final ProgressNote note;
    private Deadline nextCheck = Deadline.in(INTERVAL);
    private Deadline nextSourceQuery = Deadline.in(STALL);
    private Optional<Deadline> outage = Optional.empty();
    private String current = "";

    /** The WAL that the source had when it was last found to lack a segment. */
    private Optional<SourceWal> lackingSource = Optional.empty();

    private long nextToRestore;
    private String lastMissing = "";

    /**
     * Creates a watch for the recovery of a rewound server.
     *
     * @param control the control data of the rewound data directory, which names the position that recovery must reach
     *     to become consistent
     */
    public RecoveryWatch(ServerContext context, Upstream upstream, ControlData control, ProgressNote note) {
        this.context = context;
        this.upstream = upstream;
        this.target = control.recoveryEnd().orElse(control.checkpoint());
        this.local = new WalFiles(context.files().wal(), control.walSegmentBytes());
        this.note = note;
    }

    /** Checks the recovery. It may be called as often as the caller polls. */
    public void check() throws IOException, OperationFailed, InterruptedException {
        if (!nextCheck.hasPassed()) {
            return;
        }
        nextCheck = Deadline.in(INTERVAL);
        Optional<String> segment = segmentInTitle();
        note.show("replaying WAL up to " + target.lsn()
                + segment.map(name -> ", now in segment " + name).orElse(""));
        if (segment.isEmpty()) {
            return;
        }
        if (!segment.get().substring(TIMELINE_DIGITS).equals(current)) {
            current = segment.get().substring(TIMELINE_DIGITS);
            nextSourceQuery = Deadline.in(STALL);
            outage = Optional.empty();
        } else if (nextSourceQuery.hasPassed()) {
            if (!local.isFilled(segment.get())) {
                askSource(segment.get());
            }
            nextSourceQuery = Deadline.in(STALL);
        }
        if (lackingSource.isPresent()) {
            restoreAhead(lackingSource.get(), segment.get());
        }
    }

    private void restoreAhead(SourceWal source, String awaited)
            throws IOException, OperationFailed, InterruptedException {
        long first = Math.max(nextToRestore, source.segmentOf(awaited));
        List<String> names = source.removedAhead(source.segmentOf(awaited), first);
        if (!names.isEmpty()) {
            source.removedWal().restore(names);
            nextToRestore = first + names.size();
        }
    }

    private void askSource(String awaited) throws IOException, OperationFailed {
        try (ServerSession session = context.sessions()
                .openUpstream(upstream, context.secrets().replicationPassword(), Deadline.in(CONNECT))) {
            SourceWal source = new SourceWal(context, session);
            outage = Optional.empty();
            long segment = source.segmentOf(awaited);
            String name = source.nameOf(segment);
            // A segment that ends in a WAL switch never counts as filled, so it is fetched for this reason only once.
            if (source.hasRemoved(segment) && !local.isFilled(name) && !name.equals(lastMissing)) {
                source.reportFetches(note::show);
                lackingSource = Optional.of(source);
                nextToRestore = segment;
                lastMissing = name;
            }
            if (!source.leadsThrough(target)) {
                throw new CloneRequired("the rewound server has to recover up to " + target.lsn() + " on timeline "
                        + target.timeline() + ", which is not in the history of the primary " + upstream.node()
                        + ". This node will be cloned");
            }
        } catch (SQLException e) {
            outage = outage.or(() -> Optional.of(Deadline.in(SOURCE_OUTAGE)));
            if (outage.get().hasPassed()) {
                throw new SourceLost(
                        "recovery waits for WAL segment " + awaited + ": " + UpstreamRefusal.describe(upstream, e));
            }
        }
    }

    private Optional<String> segmentInTitle() {
        return context.processes().all().stream()
                .map(pid -> TITLE.matcher(String.join(" ", ProcessStatus.argumentsOf(pid))))
                .filter(Matcher::find)
                .map(title -> title.group(1))
                .findAny();
    }
}
