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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

/**
 * Checks the node rules against every combination of facts that can affect a decision together ({@link FactSpace}). The
 * decisions are computed once, because computing them costs far more than checking them.
 */
@TestInstance(Lifecycle.PER_CLASS)
@Tag("lengthy")
class NodeRulesExhaustiveTest {
    /** The decisions, in the order in which {@link FactSpace} visits the facts; empty until the first test needs them. */
    private final List<NodeDecision> decisions = new ArrayList<>();

    @Test
    void without_a_valid_lease_a_node_never_promotes_and_always_kills_a_primary() {
        everywhere((facts, action) -> {
            boolean promotes = action == NodeAction.PROMOTE || action == NodeAction.INITIALISE;
            boolean mustKill = facts.isWritable() && !facts.standing().mayWrite();
            return !(promotes && facts.standing() != Standing.MINE_SAFE && !isRequestedInPause(facts))
                    && (!mustKill || action == NodeAction.KILL_SERVER || action == NodeAction.FENCE_AND_EXIT);
        });
    }

    @Test
    void a_server_starts_without_recovery_only_after_a_planned_stop_under_a_safe_lease_with_an_armed_guard() {
        everywhere((facts, action) -> action != NodeAction.START_AS_PRIMARY
                || (facts.is(Fact.MAY_KEEP_TIMELINE)
                        && facts.server() == Server.DOWN
                        && ((facts.standing() == Standing.MINE_SAFE && facts.guard() == Guard.ARMED)
                                || isRequestedInPause(facts))
                        && !facts.cannotBePrimary()));
    }

    @Test
    void no_long_operation_starts_during_another_one_or_during_backoff() {
        everywhere((facts, action) -> !action.isLong() || facts.work() == Work.IDLE);
    }

    @Test
    void a_node_promotes_and_renews_only_with_a_running_guard() {
        everywhere((facts, action) -> switch (action) {
            case PROMOTE ->
                (facts.guard() == Guard.ARMED || isRequestedInPause(facts))
                        && (facts.server() == Server.DOWN
                                ? facts.is(Fact.SKIPS_RECOVERY)
                                : facts.receiver() == Receiver.CUT);
            case RENEW, RENEW_TO_RESUME -> facts.guard() != Guard.DEAD && facts.allowsRenewal();
            default -> true;
        });
    }

    @Test
    void the_guard_is_disarmed_only_when_nothing_can_write_or_the_lease_cannot_expire() {
        everywhere((facts, action) -> switch (action) {
            case GUARD_NO_LEASE -> !facts.standing().isMine() && facts.isReadOnly();
            case GUARD_PAUSED -> facts.standing() == Standing.MINE_PAUSED;
            default -> true;
        });
    }

    @Test
    void a_lease_is_released_only_when_no_process_can_write() {
        everywhere((facts, action) -> action != NodeAction.RELEASE || facts.isReadOnly());
    }

    @Test
    void data_is_replaced_only_by_a_node_that_does_not_hold_the_lease_and_sees_another_primary() {
        everywhere((facts, action) -> switch (action) {
            case CLONE, REWIND ->
                facts.is(Fact.PRIMARY_UP)
                        && (facts.identity() == Identity.SAME || facts.identity() == Identity.FORMER)
                        && !facts.is(Fact.COUNTED)
                        && !facts.standing().isMine();
            case INITIALISE -> facts.hasNoUsableData() && facts.identity() == Identity.NONE_RECORDED;
            default -> true;
        });
    }

    @Test
    void only_a_requested_clone_writes_to_the_data_while_a_volume_is_not_mounted() {
        everywhere((facts, action) -> facts.server() != Server.NO_VOLUME
                || !action.isLong()
                || action == NodeAction.STOP
                || (action == NodeAction.CLONE && facts.request() == ServerRequest.REINIT));
    }

    @Test
    void a_restore_runs_only_on_request_and_never_on_the_lease_holder_or_a_writable_server() {
        everywhere((facts, action) -> action != NodeAction.RESTORE
                || (facts.request() == ServerRequest.RESTORE
                        && facts.standing().isKnown()
                        && !facts.standing().isMine()
                        && !facts.isWritable()));
    }

    @Test
    void a_standby_is_rewound_or_cloned_only_when_its_data_is_known_to_be_unusable() {
        everywhere((facts, action) -> switch (action) {
            case REWIND -> facts.lineage() == Lineage.DIVERGED || facts.is(Fact.REWIND_RESUMABLE);
            case CLONE ->
                facts.hasNoUsableData()
                        || facts.identity() == Identity.FORMER
                        || facts.is(Fact.DATA_UNUSABLE)
                        || facts.request() == ServerRequest.REINIT
                        || facts.lineage() == Lineage.WAL_GONE
                        || facts.lineage() == Lineage.DAMAGED
                        || (facts.lineage() == Lineage.DIVERGED && facts.is(Fact.REWIND_TRIED));
            default -> true;
        });
    }

    @Test
    void only_a_recorded_primary_that_is_not_handing_over_changes_its_synchronous_standbys_or_admits_clients() {
        everywhere((facts, action) -> {
            boolean isServing = facts.standing().mayWrite()
                    && facts.server() == Server.PRIMARY
                    && facts.is(Fact.PROMOTION_RECORDED)
                    && !facts.is(Fact.HANDOVER_ASKED);
            return switch (action) {
                case KEEP_SYNC -> isServing;
                case ADMIT_CLIENTS -> isServing && facts.is(Fact.MAY_ADMIT);
                default -> true;
            };
        });
    }

    @Test
    void a_standby_follows_only_a_recorded_primary_and_only_with_wal_that_is_not_known_to_conflict() {
        everywhere((facts, action) -> {
            // A server that refuses the agent cannot report its WAL position.
            boolean mayFit = facts.lineage() == Lineage.IN_LINE || facts.server() == Server.REFUSING;
            return action != NodeAction.FOLLOW
                    || (facts.is(Fact.PRIMARY_RECORDED) && facts.identity() == Identity.SAME && mayFit);
        });
    }

    @Test
    void data_that_an_election_would_count_on_is_not_replaced() {
        everywhere((facts, action) ->
                !(action == NodeAction.CLONE || action == NodeAction.REWIND) || !facts.is(Fact.COUNTED));
    }

    @Test
    void a_paused_cluster_starts_no_operation_but_what_a_running_primary_needs_to_serve_or_to_stay_fenced() {
        everywhere((facts, action) -> !facts.is(Fact.PAUSED)
                || facts.is(Fact.STOPPING)
                || (facts.is(Fact.REQUEST_UNFINISHED) && !facts.is(Fact.CLUSTER_STOPPED))
                || switch (action) {
                    case SHUT_DOWN -> facts.is(Fact.CLUSTER_STOPPED);
                    case KEEP_SYNC, ADMIT_CLIENTS -> facts.server() == Server.PRIMARY;
                    case RESTORE_FENCE -> facts.isPrimary() && !facts.is(Fact.FENCE_STANDS);
                    case FOLLOW -> facts.is(Fact.PROMISE_VOID);
                    case RELOAD -> facts.request() == ServerRequest.RELOAD;
                    default -> !action.isLong();
                });
    }

    /** Returns true for a holder whose lease and guard are paused, and that is finishing an operator's request. */
    private static boolean isRequestedInPause(NodeFacts facts) {
        return facts.standing() == Standing.MINE_PAUSED
                && facts.guard() == Guard.PAUSED
                && facts.is(Fact.REQUEST_UNFINISHED)
                && !facts.is(Fact.CLUSTER_STOPPED)
                && !facts.cannotBePrimary();
    }

    @Test
    void a_paused_lease_is_released_only_for_a_requested_switchover_or_a_stop() {
        everywhere((facts, action) -> facts.standing() != Standing.MINE_PAUSED
                || switch (action) {
                    case RELEASE, SHUT_DOWN -> facts.is(Fact.CLUSTER_STOPPED);
                    case HAND_OVER -> facts.is(Fact.HANDOVER_ASKED);
                    default -> true;
                });
    }

    @Test
    void a_standby_is_shut_down_with_the_cluster_only_when_no_node_holds_the_lease() {
        everywhere((facts, action) -> action != NodeAction.SHUT_DOWN
                || facts.is(Fact.DEMOTING)
                || facts.is(Fact.HISTORY_REJECTED)
                || facts.standing() == Standing.MINE_PAUSED
                || facts.standing() == Standing.VACANT);
    }

    @Test
    void a_demotion_shuts_down_only_a_recorded_primary_with_a_safe_lease() {
        everywhere((facts, action) -> action != NodeAction.SHUT_DOWN
                || !(facts.is(Fact.DEMOTING) || facts.is(Fact.HISTORY_REJECTED))
                || (facts.standing() == Standing.MINE_SAFE && facts.isPrimary() && facts.is(Fact.PROMOTION_RECORDED)));
    }

    @Test
    void a_paused_cluster_kills_only_a_server_that_must_not_write() {
        everywhere((facts, action) -> action != NodeAction.KILL_SERVER
                || facts.standing() == Standing.NO_MEMBER
                || !facts.is(Fact.PAUSED)
                || (facts.isWritable() && (!facts.standing().mayWrite() || facts.hasOtherSystemIdentifier())));
    }

    @Test
    void maintenance_leaves_a_server_to_the_operator_unless_it_could_write_and_keeps_it_fenced() {
        everywhere((facts, action) -> !facts.is(Fact.IN_MAINTENANCE)
                || switch (action) {
                    case KILL_SERVER ->
                        facts.isWritable()
                                || facts.hasOtherSystemIdentifier()
                                || facts.standing() == Standing.NO_MEMBER;
                    case RESTORE_FENCE -> !facts.is(Fact.FENCE_STANDS);
                    case RELOAD -> facts.request() == ServerRequest.RELOAD;
                    default -> !action.isLong();
                });
    }

    @Test
    void a_hung_server_is_killed_except_during_an_operation_a_pause_or_maintenance() {
        everywhere((facts, action) -> facts.server() != Server.HUNG
                || facts.isKnownPaused()
                || facts.is(Fact.IN_MAINTENANCE)
                || facts.work() == Work.BUSY
                || action == NodeAction.KILL_SERVER
                || action == NodeAction.FENCE_AND_EXIT);
    }

    @Test
    void a_server_that_refuses_the_agent_is_killed_only_for_the_usual_reasons_and_never_relied_on() {
        everywhere((facts, action) -> switch (facts.server()) {
            case REFUSING ->
                switch (action) {
                    case KILL_SERVER -> facts.standing() == Standing.NO_MEMBER;
                    case PROMOTE, CUT_RECEIVER, GUARD_NO_LEASE, RELEASE, REWIND, RESTART -> false;
                    case RENEW, RENEW_TO_RESUME -> facts.work() == Work.BUSY;
                    default -> true;
                };
            case REFUSING_PRIMARY ->
                switch (action) {
                    case KILL_SERVER, KEEP_SYNC, ADMIT_CLIENTS, KEEP_SLOTS ->
                        action == NodeRules.decide(asResponsivePrimary(facts)).action()
                                && action == NodeAction.KILL_SERVER;
                    case RENEW, RENEW_TO_RESUME -> facts.standing().isMine();
                    default -> true;
                };
            default -> true;
        });
    }

    /** Returns the same facts for a primary that responds normally to the agent. */
    private static NodeFacts asResponsivePrimary(NodeFacts facts) {
        return changed(facts, Server.PRIMARY, facts.others());
    }

    private static NodeFacts changed(NodeFacts facts, Server server, FactSet others) {
        return new NodeFacts(
                facts.standing(),
                server,
                facts.guard(),
                facts.renewal(),
                facts.work(),
                facts.identity(),
                facts.receiver(),
                facts.lineage(),
                facts.request(),
                others);
    }

    @Test
    void a_lease_is_kept_while_its_primary_refuses_the_agent() {
        everywhere((facts, action) -> facts.server() != Server.REFUSING_PRIMARY
                || facts.standing() != Standing.MINE_SAFE
                || facts.renewal() != Renewal.DUE
                || facts.guard() == Guard.DEAD
                || action == NodeAction.RENEW
                || action == NodeRules.decide(asResponsivePrimary(facts)).action());
    }

    @Test
    void a_slow_server_keeps_its_lease_and_is_killed_only_when_a_prompt_one_would_be() {
        everywhere((facts, action) -> {
            if (facts.server() != Server.SLOW_PRIMARY) {
                return facts.server() != Server.SLOW_STANDBY
                        || action != NodeAction.KILL_SERVER
                        || facts.standing() == Standing.NO_MEMBER
                        // A failed restart in place must be stopped by a kill, unless the server is known to be
                        // read-only and the lease can be released instead.
                        || facts.is(Fact.RESTART_OVERDUE)
                        || NodeRules.decide(facts)
                                .equals(NodeRules.decide(changed(facts, Server.STANDBY, facts.others())));
            }
            NodeAction prompt = NodeRules.decide(asResponsivePrimary(facts)).action();
            return (action == NodeAction.KILL_SERVER) == (prompt == NodeAction.KILL_SERVER)
                    && (action == NodeAction.RENEW) == (prompt == NodeAction.RENEW);
        });
    }

    @Test
    void a_stale_observation_is_no_basis_for_an_election_a_release_or_the_synchronous_standbys() {
        everywhere((facts, action) -> (facts.server() != Server.SLOW_STANDBY && facts.server() != Server.SLOW_PRIMARY)
                || switch (action) {
                    case PROMOTE, CUT_RECEIVER, GUARD_NO_LEASE, RELEASE, REWIND, KEEP_SYNC, ADMIT_CLIENTS -> false;
                    default -> true;
                });
    }

    @Test
    void the_lease_of_a_primary_that_cannot_write_to_disk_is_never_renewed() {
        everywhere((facts, action) -> facts.server() != Server.STALLED
                || (action != NodeAction.RENEW && action != NodeAction.RENEW_TO_RESUME));
    }

    /** The fact is evaluated only when the server is down. */
    @Test
    void an_available_successor_affects_no_decision_unless_the_server_is_down() {
        everywhere((facts, action) -> {
            if (facts.server() == Server.DOWN || !facts.is(Fact.CAN_HAND_OVER)) {
                return true;
            }
            NodeFacts without = changed(facts, facts.server(), facts.others().with(Fact.CAN_HAND_OVER, false));
            return NodeRules.decide(without).action() == action;
        });
    }

    @Test
    void a_lease_whose_server_has_died_runs_out_when_a_standby_can_take_over() {
        everywhere((facts, action) -> facts.server() != Server.DOWN
                || facts.standing() == Standing.MINE_NEW
                || facts.isOperating()
                || !facts.is(Fact.PROMOTION_RECORDED)
                || !facts.is(Fact.CAN_HAND_OVER)
                || (hasReasonToRestart(facts) && facts.standing() == Standing.MINE_SAFE)
                || facts.is(Fact.RETURNING)
                || facts.is(Fact.GIVEN_BACK)
                || action != NodeAction.RENEW);
    }

    @Test
    void a_primary_with_a_reason_to_restart_in_place_keeps_a_safe_lease_unless_it_cannot_be_primary() {
        everywhere((facts, action) -> !hasReasonToRestart(facts)
                || facts.standing() != Standing.MINE_SAFE
                || facts.cannotBePrimary()
                || action != NodeAction.RELEASE);
    }

    @Test
    void an_overdue_restart_in_place_neither_renews_the_lease_nor_starts_or_promotes_the_server() {
        everywhere((facts, action) -> !facts.is(Fact.RESTART_OVERDUE)
                || (facts.standing() != Standing.MINE_SAFE && facts.standing() != Standing.MINE_PASSED)
                || facts.is(Fact.RETURNING)
                || facts.isPrimary()
                || facts.hasNoUsableData()
                || (facts.server() == Server.REFUSING && facts.work() == Work.BUSY)
                || (action != NodeAction.RENEW && action != NodeAction.START_FENCED && action != NodeAction.PROMOTE));
    }

    private static boolean hasReasonToRestart(NodeFacts facts) {
        return facts.is(Fact.RESTART_PREFERRED) || facts.is(Fact.LAST_STANDBY) || facts.is(Fact.RECENT_FAILOVER);
    }

    @Test
    void a_server_is_restarted_only_when_an_operator_asks_and_never_one_that_an_election_waits_for() {
        everywhere((facts, action) -> action != NodeAction.RESTART
                || (facts.request() == ServerRequest.RESTART
                        && (facts.hasUsableLease() || facts.standing() == Standing.OTHERS)));
    }

    @Test
    void failing_logins_stop_only_a_running_server_and_never_in_a_pause_in_maintenance_or_during_a_switchover() {
        everywhere((facts, action) -> action != NodeAction.STOP_FOR_REPAIR
                || (facts.is(Fact.LOGINS_FAIL)
                        && facts.server() != Server.DOWN
                        && facts.isPrimary() == facts.standing().isMine()
                        && !facts.is(Fact.PAUSED)
                        && !facts.is(Fact.IN_MAINTENANCE)
                        && !facts.is(Fact.HANDOVER_ASKED)));
    }

    @Test
    void a_removed_node_kills_its_server_and_starts_no_operation() {
        everywhere((facts, action) -> facts.standing() != Standing.NO_MEMBER
                || facts.is(Fact.STOPPING)
                || action
                        == (facts.hasNoUsableData() || facts.server() == Server.DOWN || facts.server() == Server.FOREIGN
                                ? NodeAction.WAIT
                                : NodeAction.KILL_SERVER)
                || (facts.server() == Server.FOREIGN && action == NodeAction.DISMISS_GUARD)
                || (facts.is(Fact.PAUSED) && action == NodeAction.RESTORE_FENCE));
    }

    /**
     * The agent may still exit because its Raft log failed or the node is being stopped. Those code paths skip a
     * foreign server when they kill PostgreSQL.
     */
    @Test
    void a_foreign_server_is_never_killed_started_fenced_changed_or_replaced() {
        everywhere((facts, action) -> facts.server() != Server.FOREIGN
                || switch (action) {
                    case WAIT, RELEASE, STOP, FENCE_AND_EXIT -> true;
                    case DISMISS_GUARD -> facts.guard() != Guard.DEAD;
                    // A restore fails if a foreign server is running, and retains a foreign directory.
                    case RESTORE -> facts.request() == ServerRequest.RESTORE;
                    default -> false;
                });
    }

    /** This also applies while a resume is waiting for the holder, because nothing else could complete the resume. */
    @Test
    void a_holder_without_the_clusters_data_releases_the_lease() {
        everywhere((facts, action) -> facts.server() != Server.FOREIGN
                || !facts.standing().isMine()
                || facts.standing() == Standing.MINE_PAUSED
                || facts.guard() != Guard.DEAD
                || facts.isOperating()
                || facts.is(Fact.STOPPING)
                || facts.is(Fact.GIVEN_BACK)
                || action == NodeAction.RELEASE);
    }

    @Test
    void a_node_that_is_being_stopped_begins_nothing_else_and_takes_no_new_lease() {
        everywhere((facts, action) -> !facts.is(Fact.STOPPING)
                || switch (action) {
                    case STOP -> facts.work() == Work.IDLE;
                    case RENEW -> facts.standing() != Standing.MINE_NEW;
                    case RESTORE_FENCE -> !facts.is(Fact.FENCE_STANDS);
                    default -> !action.isLong();
                });
    }

    /**
     * Until the Raft log records the detach as finished, the data stays fenced and no other node may hold the lease.
     */
    @Test
    void a_holder_that_is_being_detached_keeps_the_lease_and_starts_no_other_operation() {
        everywhere((facts, action) -> !facts.is(Fact.GIVEN_BACK)
                || switch (action) {
                    case GIVE_BACK -> facts.work() == Work.IDLE && !facts.hasNoUsableData() && !facts.isForeign();
                    case RELEASE -> false;
                    case RELOAD -> facts.request() == ServerRequest.RELOAD;
                    default -> !action.isLong();
                });
    }

    @Test
    void in_a_detached_cluster_no_operation_starts_and_no_node_writes() {
        everywhere((facts, action) -> !facts.is(Fact.RELEASED)
                || switch (action) {
                    case RESTORE_FENCE -> facts.isKnownPaused() && !facts.is(Fact.FENCE_STANDS);
                    case RELOAD -> facts.request() == ServerRequest.RELOAD;
                    default -> !action.isLong();
                });
    }

    @Test
    void a_clean_stop_happens_only_on_request_and_never_replaces_a_required_kill() {
        everywhere((facts, action) -> action != NodeAction.STOP
                || (facts.is(Fact.STOPPING)
                        && (!facts.isWritable() || facts.standing().mayWrite())));
    }

    @Test
    void during_a_suspicion_a_standby_follows_no_node_and_promises_only_if_it_cannot_reach_the_primary() {
        everywhere((facts, action) -> !facts.is(Fact.DOUBTED)
                || switch (action) {
                    case CUT_RECEIVER -> facts.is(Fact.MISSES_PRIMARY);
                    case FOLLOW, REWIND, ASK_UPSTREAM -> false;
                    default -> true;
                });
    }

    @Test
    void clients_are_rejected_only_on_an_isolated_primary_and_never_admitted_there() {
        everywhere((facts, action) ->
                action != (facts.is(Fact.UNHEARD) ? NodeAction.ADMIT_CLIENTS : NodeAction.REFUSE_CLIENTS));
    }

    @Test
    void a_closed_port_never_delays_a_promise_or_a_promotion() {
        everywhere((facts, action) -> !facts.is(Fact.PORT_CLOSED)
                || facts.is(Fact.PRIMARY_UP)
                || action
                        == NodeRules.decide(changed(
                                        facts, facts.server(), facts.others().with(Fact.PORT_CLOSED, false)))
                                .action());
        everywhere((facts, action) ->
                action != NodeAction.CLOSE_PORT || !facts.standing().mayWrite());
    }

    @Test
    void no_rule_is_shadowed_by_the_rules_before_it() {
        Set<String> used = new HashSet<>();
        forEachDecision((facts, decision) -> used.add(decision.ruleId()));
        assertThat(NodeRules.rules())
                .extracting(NodeRule::id)
                .doesNotHaveDuplicates()
                .allMatch(used::contains);
    }

    private void everywhere(BiPredicate<NodeFacts, NodeAction> holds) {
        forEachDecision((facts, decision) -> {
            if (!holds.test(facts, decision.action())) {
                throw new AssertionError(decision + " for " + facts);
            }
        });
    }

    void forEachDecision(BiConsumer<NodeFacts, NodeDecision> visitor) {
        if (decisions.isEmpty()) {
            decisions.addAll(decideEverywhere());
        }
        Iterator<NodeDecision> next = decisions.iterator();
        FactSpace.forEach(facts -> visitor.accept(facts, next.next()));
        assertThat(next).isExhausted();
    }

    private static List<NodeDecision> decideEverywhere() {
        List<NodeDecision> decisions = new ArrayList<>();
        Map<NodeDecision, NodeDecision> distinct = new HashMap<>();
        FactSpace.forEach(facts -> {
            NodeDecision decision = NodeRules.decide(facts);
            decisions.add(distinct.computeIfAbsent(decision, first -> first));
        });
        return decisions;
    }
}
