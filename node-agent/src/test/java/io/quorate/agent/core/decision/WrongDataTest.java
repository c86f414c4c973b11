package io.quorate.agent.core.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Defect.Kind;
import io.quorate.agent.core.observation.Fitness;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class WrongDataTest {
    private static final Defect STALE = new Defect(Kind.COLLATION, "de_DE.utf8", "app", "it is stale", "run REINDEX");
    private static final Fitness OLD = with(STALE.key(), "2.36");
    private static final Fitness NEW = with(STALE.key(), "2.41");
    private static final Fitness NEW_AND_STALE = NEW.and(List.of(STALE));

    @Test
    void a_platform_counts_while_any_member_still_has_the_one_of_the_data() {
        for (Defect.Key key : List.of(STALE.key(), new Defect.Key(Kind.ARCHITECTURE, "architecture"))) {
            Fitness ofData = with(key, "one");
            Fitness other = with(key, "another");

            assertExcluded(new WrongData(other, ofData, List.of(other, ofData)));
            assertServes(new WrongData(other, ofData, List.of(other, other)));
            assertServes(new WrongData(other, ofData, List.of()));
            assertServes(new WrongData(Fitness.UNKNOWN, ofData, List.of(ofData)));
            assertServes(new WrongData(other, Fitness.UNKNOWN, List.of(ofData)));
        }
    }

    @Test
    void the_order_of_the_primary_counts_although_the_other_one_is_recorded() {
        assertExcluded(new WrongData(refuting(OLD), NEW_AND_STALE, List.of(NEW_AND_STALE)));
    }

    @Test
    void a_standby_with_the_new_order_of_the_primary_serves_no_reads_until_it_has_the_rebuilt_indexes() {
        WrongData duringReindex = new WrongData(NEW_AND_STALE, NEW_AND_STALE, List.of(NEW_AND_STALE, refuting(OLD)));
        assertThat(duringReindex.asPrimary()).isEmpty();
        assertThat(duringReindex.asStandby(true)).isTrue();

        WrongData behind = new WrongData(NEW_AND_STALE, refuting(NEW), List.of(refuting(NEW)));
        assertThat(behind.asPrimary()).isEmpty();
        assertThat(behind.asStandby(false)).isTrue();
        assertThat(behind.asStandby(true))
                .as("it may only not have noticed the rebuild yet")
                .isFalse();
    }

    @Test
    void a_stale_collation_that_all_nodes_share_changes_nothing() {
        assertServes(new WrongData(NEW_AND_STALE, NEW_AND_STALE, List.of(NEW_AND_STALE, NEW_AND_STALE)));
    }

    @Test
    void without_the_version_of_a_primary_the_recorded_one_decides() {
        assertExcluded(new WrongData(NEW_AND_STALE, Fitness.UNKNOWN, List.of(refuting(Fitness.UNKNOWN))));
        assertServes(new WrongData(NEW_AND_STALE, Fitness.UNKNOWN, List.of(Fitness.UNKNOWN)));
    }

    @Test
    void a_missing_time_zone_or_tablespace_counts_if_another_node_has_it_and_the_primary_does_not_lack_it() {
        for (Kind kind : List.of(Kind.TIME_ZONE, Kind.VOLUME)) {
            Defect missing = new Defect(kind, "subject", "", "it is missing", "install it");
            Fitness lacks = OLD.and(List.of(missing));
            Fitness has = OLD.and(Map.of(missing.key(), Fitness.PRESENT));

            assertExcluded(new WrongData(lacks, has, List.of(has)));
            assertServes(new WrongData(lacks, lacks, List.of(lacks, has)));
            assertServes(new WrongData(lacks, has, List.of(lacks, lacks)));
            // No node reports a tablespace that holds no relation.
            assertServes(new WrongData(lacks, OLD, List.of(OLD)));
        }
    }

    private static void assertExcluded(WrongData verdict) {
        assertThat(verdict.asPrimary()).isPresent();
        assertThat(verdict.asStandby(true)).isTrue();
    }

    private static void assertServes(WrongData verdict) {
        assertThat(verdict.asPrimary()).isEmpty();
        assertThat(verdict.asStandby(true)).isFalse();
        assertThat(verdict.asStandby(false)).isFalse();
    }

    private static Fitness with(Defect.Key key, String value) {
        return Fitness.UNKNOWN.and(Map.of(key, value));
    }

    private static Fitness refuting(Fitness node) {
        return new Fitness(true, node.defects(), Set.of(STALE.key()), node.platform());
    }
}
