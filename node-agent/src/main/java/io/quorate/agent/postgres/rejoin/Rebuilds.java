package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.common.CloneOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs this node's rebuilds, and removes the {@link RebuildRecord} once the server works. This class is thread-safe. */
public final class Rebuilds {
    private static final Logger LOG = LoggerFactory.getLogger(Rebuilds.class);

    /** The limit for rebuilds in a row that {@link FileCopyCheck} rejects, because the cause may recur in each copy. */
    private static final int MAX_UNUSABLE_COPIES = 3;

    private final ServerContext context;
    private final CloneRun.OwnershipCheck ownership;
    private final CloneSettings settings;
    private final List<String> unusableCopies = new CopyOnWriteArrayList<>();
    private boolean mayRemoveRecord = true;
    private Optional<Deadline> stable = Optional.empty();

    public Rebuilds(ServerContext context, CloneRun.OwnershipCheck ownership, CloneSettings settings) {
        this.context = context;
        this.ownership = ownership;
        this.settings = settings;
    }

    /** Runs a rebuild as {@link io.quorate.agent.core.server.Rebuilder} describes it. */
    public void run(ClusterView cluster, Optional<CloneOptions> request, Duration stallLimit, Runnable onStart)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (request.isPresent()) {
            unusableCopies.clear();
        }
        if (unusableCopies.size() >= MAX_UNUSABLE_COPIES) {
            throw new OperationNotStarted("stopped after " + MAX_UNUSABLE_COPIES + " attempts: "
                    + unusableCopies.get(MAX_UNUSABLE_COPIES - 1) + "; run 'clusterctl reinit "
                    + context.settings().node() + "' while no database is moved or copied");
        }
        allowRemoval(false);
        try {
            new RebuildRun(context, ownership, settings, cluster, request).run(onStart, stallLimit);
            unusableCopies.clear();
        } catch (OperationFailed e) {
            if (e instanceof FileCopyCheck.UnusableCopy) {
                unusableCopies.add(String.valueOf(e.getMessage()));
            }
            if (InPlaceRebuild.isInterrupted(context.files())
                    && request.map(CloneOptions::isInPlace).orElse(true)) {
                // The hint comes first, because the status truncates long messages.
                throw new OperationFailed("the rebuild in place will be retried ('clusterctl reinit "
                        + context.settings().node() + "' makes a new copy instead): " + e.getMessage());
            }
            throw e;
        } finally {
            allowRemoval(true);
        }
    }

    private synchronized void allowRemoval(boolean isAllowed) {
        mayRemoveRecord = isAllowed;
        stable = Optional.empty();
    }

    /** Records an observation of the server, and returns it. */
    public synchronized ServerObservation observed(ServerObservation server) {
        boolean isWorking = server.receiver().isStreaming() || server.process() == ServerProcess.PRIMARY;
        stable = mayRemoveRecord && isWorking
                ? stable.or(() -> Optional.of(Deadline.in(ReceiverState.STABLE_AFTER)))
                : Optional.empty();
        if (stable.filter(Deadline::hasPassed).isPresent()) {
            mayRemoveRecord = false;
            try {
                // An observation must not wait for a sync. If a crash undoes the removal, the next agent repeats it.
                Files.deleteIfExists(RebuildRecord.file(context.files().state()));
            } catch (IOException e) {
                LOG.atWarn().setCause(e).log("could not remove the record of the last rebuild");
            }
        }
        return server;
    }
}
