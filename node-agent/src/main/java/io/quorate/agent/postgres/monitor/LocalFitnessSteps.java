package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.FitnessMemory;
import io.quorate.agent.core.server.FitnessSteps;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.fitness.FitnessFile;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link FitnessSteps} with the checks of {@link ServerHealth}, on whose thread it also stores the memory. */
public final class LocalFitnessSteps implements FitnessSteps {
    private static final Logger LOG = LoggerFactory.getLogger(LocalFitnessSteps.class);

    /** Only an overloaded host needs more than a fraction of this time. */
    private static final Duration JUDGING_LIMIT = Duration.ofSeconds(8);

    private final ServerContext context;
    private final ServerHealth health;
    private volatile FitnessMemory memory = FitnessMemory.EMPTY;

    /** Reads the stored memory. If it is damaged, the node learns again from the reports of the others. */
    public LocalFitnessSteps(ServerContext context, ServerHealth health) {
        this.context = context;
        this.health = health;
        try {
            StateFile.ignoreIfDamaged(
                            context.files().fitness(),
                            StandardCharsets.UTF_8,
                            text -> Optional.of(FitnessFile.parse(text)))
                    .ifPresent(this::use);
        } catch (IOException e) {
            LOG.atWarn().log("could not read {}: {}", context.files().fitness(), FailureText.of(e));
        }
    }

    @Override
    public Fitness own() {
        return health.fitnessOfData();
    }

    @Override
    public void judge() {
        try {
            health.judgeFitness(JUDGING_LIMIT);
        } catch (IOException e) {
            LOG.atWarn().log("could not check whether this node can serve its data: {}", FailureText.of(e));
        } catch (InterruptedException aborted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public FitnessMemory remembered() {
        return memory;
    }

    @Override
    public void remember(FitnessMemory next) {
        use(next);
        // Before the cluster has data, there is nothing to protect.
        boolean _ = next.systemIdentifier().isPresent() && health.fitnessTask().execute(this::store);
    }

    private void use(FitnessMemory next) {
        memory = next;
        health.visitFirst(next.databasesWithCollations(context.settings().node()));
    }

    private void store() {
        try {
            context.writer().makeDirectory(context.files().state());
            var _ = context.writer().writeChanged(context.files().fitness(), FitnessFile.format(memory));
        } catch (IOException e) {
            LOG.atWarn().log("could not write {}: {}", context.files().fitness(), FailureText.of(e));
        }
    }

    @Override
    public void withholdReads(boolean isWithheld) {
        context.live().withholdReads(isWithheld);
    }
}
