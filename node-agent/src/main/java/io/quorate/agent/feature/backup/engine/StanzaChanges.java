package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.StanzaMissing;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Creates and upgrades the stanza. pgBackRest does that in all repositories at once and under one lock, so the threads of
 * both repositories share an instance. This class is thread-safe.
 */
public final class StanzaChanges {
    private final ServerContext context;

    public StanzaChanges(ServerContext context) {
        this.context = context;
    }

    /** Creates the stanza wherever it is missing, and abandons the backups that were there. Returns what was done. */
    public synchronized String createOnRequest(BackupPlan plan, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        List<BackupPlan> missing = withoutStanza(plan, deadline);
        if (missing.isEmpty()) {
            return "found that stanza " + plan.stanza() + " already exists";
        }
        for (BackupPlan each : missing) {
            Optional<String> obstacle = new BackupPlanValidation(context, each).obstacle(deadline);
            if (obstacle.isPresent()) {
                throw new OperationNotStarted(obstacle.get());
            }
        }
        new PgBackRest(context, plan).createStanza(deadline);
        for (BackupPlan each : missing) {
            new StanzaRecord(context, each).abandonBackups();
            new StanzaRecord(context, each).noteExisting(Optional.empty(), Instant.now());
        }
        List<String> names = missing.stream().map(BackupPlan::repoName).toList();
        return "created stanza " + plan.stanza()
                + (plan.repo2Full().isPresent() ? " in " + String.join(" and ", names) : "");
    }

    /**
     * Makes the plan's repository accept WAL and backups of this node's database system. Creates the stanza only if
     * {@code backup setup} has just introduced it.
     *
     * @param earlier the unsigned identifiers of the database systems that the cluster had before
     * @throws StanzaMissing if the stanza should exist
     */
    public void makeReady(BackupPlan plan, Set<Long> earlier, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        PgBackRest tool = new PgBackRest(context, plan);
        StanzaRecord stanza = new StanzaRecord(context, plan);
        if (stanza.mayCreate(Instant.now())) {
            if (!tool.info(deadline).hasStanza()) {
                createIfPermitted(plan, deadline);
            }
            stanza.noteExisting(Optional.empty(), Instant.now());
        }
        if (tool.needsUpgrade(earlier, deadline)) {
            // The checks are repeated too, because the holder of the lock may have changed the stanza.
            RepositoryLocked.retry(deadline, () -> upgrade(plan, earlier, deadline));
        }
    }

    private synchronized void createIfPermitted(BackupPlan plan, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        deadline.noteProgress();
        List<BackupPlan> missing = withoutStanza(plan, deadline);
        for (BackupPlan each : missing) {
            // The other repository may be an empty mount point.
            if (!new StanzaRecord(context, each).mayCreate(Instant.now())) {
                throw new OperationNotStarted("cannot create the stanza in " + plan.repoName()
                        + " while it is missing in "
                        + each.repoName() + ", because pgBackRest would create it there too. Mount " + each.repoName()
                        + "; if it is lost, run 'clusterctl backup setup --create-stanza'");
            }
        }
        if (!missing.isEmpty()) {
            new PgBackRest(context, plan).createStanza(deadline);
        }
    }

    private synchronized void upgrade(BackupPlan plan, Set<Long> earlier, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        deadline.noteProgress();
        PgBackRest tool = new PgBackRest(context, plan);
        // The thread of the other repository may have upgraded both in the meantime.
        if (tool.needsUpgrade(earlier, deadline)) {
            for (BackupPlan each : plan.inEachRepo()) {
                if (each.repo() != plan.repo()) {
                    refuseForeignStanza(each, earlier, deadline);
                }
            }
            tool.upgradeStanza(deadline);
        }
    }

    /** Protects the stanza of another cluster, which pgBackRest would upgrade together with this cluster's. */
    private void refuseForeignStanza(BackupPlan plan, Set<Long> earlier, Deadline deadline)
            throws OperationFailed, InterruptedException {
        PgBackRest tool = new PgBackRest(context, plan);
        long system;
        try {
            tool.requireReachable();
            system = tool.infoOfExistingStanza(deadline).contents().system();
        } catch (IOException | OperationFailed unreadable) {
            // pgBackRest cannot upgrade that stanza either, and the inspection of its repository reports the outage.
            return;
        }
        long present =
                context.programs().controlData(context.files().data(), deadline).systemIdentifier();
        if (system != present && !earlier.contains(system)) {
            throw new OperationNotStarted("cannot update the stanza, because pgBackRest would update it in "
                    + plan.repoName() + " too: " + tool.foreignStanzaMessage(system));
        }
    }

    /** Waits for a change that is in progress, because pgBackRest would refuse a backup until it has ended. */
    public synchronized void awaitIdle(Deadline deadline) {
        deadline.noteProgress();
    }

    private List<BackupPlan> withoutStanza(BackupPlan plan, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        List<BackupPlan> missing = new ArrayList<>();
        for (BackupPlan each : plan.inEachRepo()) {
            PgBackRest tool = new PgBackRest(context, each);
            tool.requireReachable();
            if (!tool.info(deadline).hasStanza()) {
                missing.add(each);
            }
        }
        return missing;
    }
}
