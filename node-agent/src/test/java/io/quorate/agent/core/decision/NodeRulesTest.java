package io.quorate.agent.core.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.NodeFacts.Guard;
import io.quorate.agent.core.decision.NodeFacts.Identity;
import io.quorate.agent.core.decision.NodeFacts.Lineage;
import io.quorate.agent.core.decision.NodeFacts.Receiver;
import io.quorate.agent.core.decision.NodeFacts.Renewal;
import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.decision.NodeFacts.Work;
import io.quorate.agent.core.observation.ServerRequest;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/**
 * Shows a typical situation for nearly every node rule, with the ID that {@code rules.md} explains.
 * {@link NodeRulesExhaustiveTest} mostly checks what a node must never do, and these examples check what it must do.
 */
class NodeRulesTest {
    private static final Situation PRIMARY = new Situation(new NodeFacts(
            Standing.MINE_SAFE,
            Server.PRIMARY,
            Guard.ARMED,
            Renewal.NOT_DUE,
            Work.IDLE,
            Identity.SAME,
            Receiver.CUT,
            Lineage.NOT_TOLD,
            ServerRequest.NONE,
            FactSet.of(Fact.FENCE_STANDS, Fact.PROMOTION_RECORDED, Fact.ADMITS_CLIENTS)));
    private static final Situation PAUSED_PRIMARY = PRIMARY.with(Standing.MINE_PAUSED, Guard.PAUSED, Fact.PAUSED);

    /** A lease holder that has not been promoted yet. */
    private static final Situation ELECTED = PRIMARY.with(Server.STANDBY).without(Fact.PROMOTION_RECORDED);

    private static final Situation STANDBY_IN_ELECTION = ELECTED.with(Standing.VACANT, Guard.IDLE, Receiver.ELSEWHERE);
    private static final Situation STANDBY = STANDBY_IN_ELECTION.with(
            Standing.OTHERS, Receiver.AT_PRIMARY, Lineage.IN_LINE, Fact.PRIMARY_RECORDED, Fact.PRIMARY_UP);

    @Test
    void a_server_that_could_write_without_every_safeguard_is_killed() {
        assertRule("N01", PRIMARY.with(Fact.LOG_DEAD));
        assertRule("N18", PRIMARY.with(Server.DISPLACED));
        assertRule("N02", PRIMARY.with(Standing.MINE_PASSED));
        assertRule("N03", PRIMARY.with(Server.HUNG));
        assertRule("N04", PRIMARY.with(Identity.FOREIGN));
        assertRule("N05", PRIMARY.without(Fact.PROMOTION_RECORDED));
        assertRule("N06", PRIMARY.without(Fact.FENCE_STANDS));
        assertRule("N08", STANDBY.with(Standing.NO_MEMBER));
    }

    @Test
    void a_missing_fence_is_restored_where_the_server_may_keep_running() {
        assertRule("N07", PAUSED_PRIMARY.without(Fact.FENCE_STANDS));
        assertRule("N26", STANDBY.with(Fact.IN_MAINTENANCE).without(Fact.FENCE_STANDS));
        assertRule("N26", STANDBY.with(Fact.IN_MAINTENANCE, Server.DOWN).without(Fact.FENCE_STANDS));
        assertRule("N53", STANDBY.without(Fact.FENCE_STANDS));
        assertRule("N53", STANDBY.with(Server.REFUSING).without(Fact.FENCE_STANDS));
        assertRule("N45", STANDBY.with(Server.STARTING).without(Fact.FENCE_STANDS));
    }

    @Test
    void the_guard_follows_the_state_of_the_lease() {
        assertRule("N09", PRIMARY.with(Standing.NOT_TOLD_SAFE));
        assertRule("N10", PRIMARY.with(Guard.DEAD));
        assertRule("N11", STANDBY.with(Guard.ARMED));
        assertRule("N11", STANDBY.with(Guard.PAUSED));
        assertRule("N12", PAUSED_PRIMARY.with(Guard.ARMED));
        assertRule("N28", STANDBY.with(Server.FOREIGN));
        assertRule("N51", STANDBY.with(Guard.DEAD));
    }

    @Test
    void the_holder_renews_its_lease_unless_it_cannot_be_primary_or_is_being_stopped() {
        assertRule("N13", PRIMARY.with(Standing.MINE_RESUMING, Renewal.DUE));
        assertRule("N16", PRIMARY.with(Renewal.DUE));
        assertRule("N16", PRIMARY.with(Renewal.DUE, Fact.STOPPING, Work.BUSY));
        assertRule("N16", ELECTED.with(Renewal.DUE, Standing.MINE_NEW));
        assertRule("N20", ELECTED.with(Renewal.DUE, Standing.MINE_NEW, Fact.STOPPING, Work.BUSY));
        assertRule("N14", ELECTED.with(Fact.FAILED));
        assertRule("N14", ELECTED.with(Standing.MINE_RESUMING, Server.FOREIGN, Guard.DEAD));
        assertRule("N15", PRIMARY.with(Server.DOWN, Fact.CAN_HAND_OVER));
        assertRule("N73", ELECTED.with(Fact.RESTART_OVERDUE));
        assertRule("N15", PRIMARY.with(Server.DOWN, Fact.CAN_HAND_OVER, Fact.RESTART_OVERDUE));
    }

    @Test
    void the_holder_starts_its_server_fenced_and_stops_the_wal_receiver_before_it_promotes() {
        assertRule("N30", ELECTED.with(Server.NO_DATA, Identity.NONE_RECORDED));
        assertRule("N32", ELECTED.with(Server.DOWN));
        assertRule("N38", PRIMARY.with(Server.DOWN, Fact.MAY_KEEP_TIMELINE));
        assertRule("N38", PRIMARY.with(Server.DOWN, Fact.MAY_KEEP_TIMELINE, Fact.SKIPS_RECOVERY));
        assertRule("N110", PRIMARY.with(Server.DOWN, Fact.SKIPS_RECOVERY));
        assertRule("N33", ELECTED.with(Receiver.ELSEWHERE));
        assertRule("N34", ELECTED);
        assertRule("N39", ELECTED.with(Guard.IDLE));
    }

    @Test
    void a_primary_accepts_clients_only_while_they_cannot_see_or_commit_what_an_election_could_lose() {
        assertRule("N22", PRIMARY.with(Fact.SYNC_DUE));
        assertRule("N39", PRIMARY.without(Fact.ADMITS_CLIENTS));
        assertRule("N24", PRIMARY.with(Fact.MAY_ADMIT).without(Fact.ADMITS_CLIENTS));
        assertRule("N64", PRIMARY.with(Fact.UNHEARD));
        assertRule("N37", PRIMARY.with(Fact.SLOTS_DUE));
    }

    @Test
    void a_standby_stops_its_wal_receiver_once_for_an_election_and_never_streams_from_a_former_primary() {
        assertRule("N46", STANDBY_IN_ELECTION);
        assertRule("N111", STANDBY_IN_ELECTION.with(Server.DOWN, Fact.SKIPS_RECOVERY));
        assertRule("N112", STANDBY_IN_ELECTION.with(Server.DOWN, Fact.SKIPS_RECOVERY, Fact.CUT_KNOWN));
        assertRule("N112", STANDBY_IN_ELECTION.with(Standing.OTHERS, Server.DOWN, Fact.SKIPS_RECOVERY));
        assertRule("N99", STANDBY_IN_ELECTION.with(Fact.CUT_KNOWN, Receiver.CUT));
        assertRule("N66", STANDBY.with(Fact.DOUBTED, Fact.MISSES_PRIMARY));
        assertRule("N67", STANDBY.with(Fact.DOUBTED, Fact.MISSES_PRIMARY, Fact.CUT_KNOWN));
        assertRule("N47", STANDBY.with(Receiver.ELSEWHERE));
    }

    @Test
    void a_standby_follows_the_recorded_primary() {
        assertRule("N99", STANDBY);
        assertRule("N44", STANDBY.with(Server.DOWN));
        assertRule("N76", STANDBY.with(Server.DOWN, Fact.START_CAN_WAIT));
        assertRule("N50", STANDBY.with(Receiver.CUT));
        assertRule("N50", STANDBY.without(Fact.ADMITS_CLIENTS));
        assertRule("N65", STANDBY.with(Receiver.CUT, Fact.PROMISE_VOID));
        assertRule("N59", STANDBY.with(Server.REFUSING, Receiver.ELSEWHERE));
        assertRule("N84", STANDBY.with(Receiver.MUST_MOVE));
        assertRule("N57", STANDBY.with(Fact.QUESTION_DUE));
        assertRule("N79", STANDBY.with(Fact.BLOCKS_CLIENTS));
        assertRule("N80", STANDBY.with(Fact.PORT_CLOSED));
        assertRule("N96", STANDBY.with(Fact.LOGINS_FAIL));
        assertRule("N96", STANDBY.with(Server.REFUSING, Receiver.ELSEWHERE, Fact.LOGINS_FAIL));
        assertRule("N67", STANDBY.with(Fact.LOGINS_FAIL, Fact.DOUBTED));
    }

    @Test
    void a_node_waits_for_its_volume_until_an_operator_gives_it_up() {
        assertRule("N91", STANDBY.with(Server.NO_VOLUME));
        assertRule("N91", STANDBY_IN_ELECTION.with(Server.NO_VOLUME, ServerRequest.RESTORE));
        assertRule("N14", ELECTED.with(Server.NO_VOLUME, Identity.NONE_RECORDED));
        assertRule("N91", STANDBY.with(Server.NO_VOLUME, ServerRequest.REINIT, Fact.COUNTED));
        assertRule("N41", STANDBY.with(Server.NO_VOLUME, ServerRequest.REINIT));
    }

    @Test
    void data_that_cannot_follow_the_primary_is_replaced_when_no_election_needs_it() {
        assertRule("N49", STANDBY.with(Lineage.DIVERGED));
        assertRule("N52", STANDBY.with(Lineage.DIVERGED, Fact.COUNTED));
        assertRule("N48", STANDBY.with(Lineage.DIVERGED, Fact.REWIND_TRIED));
        assertRule("N58", STANDBY.with(Lineage.WAL_GONE));
        assertRule("N77", STANDBY.with(Lineage.DAMAGED));
        assertRule("N56", STANDBY.with(Server.DOWN, Fact.DATA_UNUSABLE));
        assertRule("N75", STANDBY.with(Server.UNFINISHED, Fact.REWIND_RESUMABLE));
        assertRule("N41", STANDBY.with(Server.NO_DATA));
        assertRule("N42", STANDBY.with(Server.NO_DATA, Fact.COUNTED));
        assertRule("N62", STANDBY.with(Identity.FORMER));
        assertRule("N63", STANDBY.with(Identity.FORMER, Fact.COUNTED));
        assertRule("N43", STANDBY.with(Identity.NONE_RECORDED));
    }

    @Test
    void the_last_copy_of_lost_commits_is_replaced_only_on_request() {
        assertRule("N78", STANDBY.with(Lineage.LOST_BY_PRIMARY));
        assertRule("N44", STANDBY.with(Lineage.LOST_BY_PRIMARY, Server.DOWN, Fact.DATA_UNUSABLE));
        assertRule("N45", STANDBY.with(Lineage.LOST_BY_PRIMARY, Server.REFUSING, Receiver.ELSEWHERE));
        assertRule("N55", STANDBY.with(Lineage.LOST_BY_PRIMARY, ServerRequest.REINIT));
    }

    @Test
    void requests_of_an_operator_are_carried_out() {
        assertRule("N19", PRIMARY.with(Fact.STOPPING));
        assertRule("N25", PRIMARY.with(ServerRequest.RELOAD));
        assertRule("N25", STANDBY.with(ServerRequest.RELOAD));
        assertRule("N35", PRIMARY.with(Fact.HANDOVER_ASKED));
        assertRule("N36", PRIMARY.with(ServerRequest.RESTART));
        assertRule("N54", STANDBY.with(ServerRequest.RESTART));
        assertRule("N85", PRIMARY.with(Fact.DEMOTING));
        assertRule("N86", PRIMARY.with(Fact.HISTORY_REJECTED));
        assertRule("N60", PRIMARY.with(Fact.GIVEN_BACK));
        assertRule("N61", STANDBY_IN_ELECTION.with(Fact.RELEASED));
        assertRule("N27", STANDBY.with(Fact.IN_MAINTENANCE));
        assertRule("N90", STANDBY_IN_ELECTION.with(ServerRequest.RESTORE));
        assertRule("N17", STANDBY.with(Standing.NO_MEMBER, Server.DOWN));
    }

    @Test
    void a_paused_cluster_only_stops_or_finishes_a_request() {
        assertRule("N21", PAUSED_PRIMARY);
        assertRule("N81", PAUSED_PRIMARY.with(Fact.CLUSTER_STOPPED));
        assertRule("N81", STANDBY_IN_ELECTION.with(Fact.PAUSED, Fact.CLUSTER_STOPPED));
        assertRule("N82", PAUSED_PRIMARY.with(Fact.CLUSTER_STOPPED, Server.DOWN));
        assertRule("N83", PAUSED_PRIMARY.with(ServerRequest.RESTART, Server.DOWN));
        assertRule("N83", STANDBY.with(Fact.PAUSED, ServerRequest.RESTART, Server.DOWN));
        assertRule("N32", PAUSED_PRIMARY.with(Fact.REQUEST_UNFINISHED, Server.DOWN));
        assertRule("N21", PAUSED_PRIMARY.with(Fact.REQUEST_UNFINISHED, Server.DOWN, Fact.FAILED));
        assertRule("N36", PAUSED_PRIMARY.with(Fact.REQUEST_UNFINISHED, ServerRequest.RESTART, Fact.FAILED));
    }

    private static void assertRule(String id, Situation situation) {
        assertThat(NodeRules.decide(situation.facts()).ruleId())
                .as(situation::toString)
                .isEqualTo(id);
    }

    private record Situation(NodeFacts facts) {
        /** Makes each given {@link Fact} true, and lets each other value replace the input of its type. */
        Situation with(Object... changes) {
            FactSet others = facts.others();
            for (Object change : changes) {
                if (change instanceof Fact fact) {
                    others = others.with(fact, true);
                }
            }
            return changed(others, changes);
        }

        Situation without(Fact fact) {
            return changed(facts.others().with(fact, false));
        }

        private Situation changed(FactSet others, Object... changes) {
            return new Situation(new NodeFacts(
                    replaced(facts.standing(), changes),
                    replaced(facts.server(), changes),
                    replaced(facts.guard(), changes),
                    replaced(facts.renewal(), changes),
                    replaced(facts.work(), changes),
                    replaced(facts.identity(), changes),
                    replaced(facts.receiver(), changes),
                    replaced(facts.lineage(), changes),
                    replaced(facts.request(), changes),
                    others));
        }

        private static <E extends Enum<E>> E replaced(E current, Object[] changes) {
            Class<E> type = current.getDeclaringClass();
            return Arrays.stream(changes)
                    .filter(type::isInstance)
                    .map(type::cast)
                    .findFirst()
                    .orElse(current);
        }
    }
}
