package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.FitnessMemory;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.server.FitnessSteps;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The sort order of one host, if a test has given it one. There is no periodic check, so an agent learns the order only when the control
 * loop asks for it. The memory outlives the agent, as its file does.
 */
final class SimFitness implements FitnessSteps {
    private static final Defect.Key COLLATION = new Defect.Key(Defect.Kind.COLLATION, "de_DE.utf8");

    Optional<String> sortOrder = Optional.empty();
    boolean areReadsWithheld;
    private Fitness found = Fitness.UNKNOWN;
    private FitnessMemory memory = FitnessMemory.EMPTY;

    void agentStarted() {
        found = Fitness.UNKNOWN;
        areReadsWithheld = false;
    }

    Optional<HealthReport> report() {
        return sortOrder.map(_ -> HealthReport.UNCHECKED.withFitness(found));
    }

    @Override
    public Fitness own() {
        return found;
    }

    @Override
    public void judge() {
        found = new Fitness(false, List.of(), Set.of(), Map.of(COLLATION, sortOrder.orElseThrow()));
    }

    @Override
    public FitnessMemory remembered() {
        return memory;
    }

    @Override
    public void remember(FitnessMemory next) {
        memory = next;
    }

    @Override
    public void withholdReads(boolean isWithheld) {
        areReadsWithheld = isWithheld;
    }
}
