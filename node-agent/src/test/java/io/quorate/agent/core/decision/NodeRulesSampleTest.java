package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Identity;
import io.quorate.agent.core.decision.NodeFacts.Work;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;

/**
 * Checks the properties of {@link NodeRulesExhaustiveTest} on a fixed sample of the facts. The mutation tests run this
 * class instead, because the complete search is too slow to repeat for every mutant. Each test evaluates the rules
 * itself, so that PIT sees which rules it covers.
 */
class NodeRulesSampleTest extends NodeRulesExhaustiveTest {
    /** Facts that occur in few cases. If a rule appears to be shadowed only in the sample, add its fact here. */
    private static final List<Fact> RARE = List.of(
            Fact.UNHEARD,
            Fact.UNREACHABLE,
            Fact.DISK_DEFECTIVE,
            Fact.RESTART_PREFERRED,
            Fact.LAST_STANDBY,
            Fact.RECENT_FAILOVER,
            Fact.DEMOTING,
            Fact.HISTORY_REJECTED,
            Fact.LOGINS_FAIL,
            Fact.PORT_CLOSED);

    private static final List<NodeFacts> SAMPLE = sample();

    @Override
    void forEachDecision(BiConsumer<NodeFacts, NodeDecision> visitor) {
        SAMPLE.forEach(facts -> visitor.accept(facts, NodeRules.decide(facts)));
    }

    private static List<NodeFacts> sample() {
        Random random = new Random(1);
        List<NodeFacts> sample = new ArrayList<>();
        FactSpace.forEach(facts -> {
            if (random.nextInt(casesPerSample(facts)) == 0) {
                sample.add(facts);
            }
        });
        return sample;
    }

    /**
     * Prefers an idle node with the cluster's data, because most rules apply to no other. Most cases describe the lease
     * holder, so a smaller share of those is taken.
     */
    private static int casesPerSample(NodeFacts facts) {
        if (facts.is(Fact.LOG_DEAD)) {
            return 1;
        }
        boolean isOrdinary = facts.work() == Work.IDLE && facts.identity() == Identity.SAME;
        if (isOrdinary && RARE.stream().anyMatch(facts::is)) {
            return facts.standing().isMine() ? 4 : 1;
        }
        if (facts.standing().isMine()) {
            return isOrdinary ? 200 : 1500;
        }
        return isOrdinary ? 10 : 200;
    }
}
