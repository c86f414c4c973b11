package io.quorate.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Verifies that routine DBA actions cause no more downtime than a failover and lose no data, and that the status shows
 * what needs to be done.
 */
@Tag("chaos")
@TestInstance(Lifecycle.PER_CLASS)
@Timeout(1800)
@Tag("maintenance")
class DayIT {
    private static final int ACTS = Integer.getInteger("chaos.acts", 12);
    /** Runs with a host failure have fewer actions, because a host failure takes longer than an action. */
    private static final int ACTS_FOR_ONE_LOSS = 4;

    /** Selects actions by name. Default: all. */
    private static final Pattern ACTION_FILTER = Pattern.compile(System.getProperty("chaos.act", ""));

    private final long seed = ChaosSeed.get();
    private final Tier tier = new Tier();

    @AfterAll
    void close() {
        tier.writeTable("day-" + seed + ".md");
        tier.close();
    }

    List<Plan> plans() {
        List<Plan> plans = new ArrayList<>(Plan.days(seed, ACTS, false, ACTION_FILTER));
        plans.addAll(Plan.days(seed, Math.max(1, ACTS / ACTS_FOR_ONE_LOSS), true, ACTION_FILTER));
        plans.removeIf(plan -> !FullIT.SCENARIO_FILTER.matcher(plan.name()).find());
        return plans;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("plans")
    void routine_dba_actions_do_not_harm_clients(Plan plan) {
        Tier.PlanOutcome done = tier.runOrResume(plan);

        assertThat(done.verdict()).as(done.text()).isEqualTo(Verdict.VALID);
    }
}
