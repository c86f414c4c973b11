package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.GiveWayCause;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.Vacancy;
import java.util.Optional;

/**
 * The rules by which a primary kills its server and leaves the election to its standbys. The result is an ordinary election, as
 * after a crash, so wrong evidence can cost a failover but never a write that a standby has confirmed.
 */
public final class GivingWay {
    /** A clean shutdown would only wait for the WAL senders, which cannot deliver the shutdown checkpoint. */
    static final NodeRule STOP_FOR_PORT = stop(
            "N87",
            "the other nodes cannot reach the primary's PostgreSQL port, and a synchronous standby can take over: kill PostgreSQL",
            Fact.UNREACHABLE);

    /** A clean shutdown would flush every changed file on that disk. */
    static final NodeRule STOP_FOR_DISK = stop(
            "N92",
            "the primary's disk is defective, and a synchronous standby can take over: kill PostgreSQL",
            Fact.DISK_DEFECTIVE);

    static final NodeRule RELEASE_FOR_PORT = new NodeRule(
            "N88",
            "the other nodes could not reach the primary's PostgreSQL port: release the lease, and leave the election to the standbys",
            facts -> mayRelease(facts) && !facts.is(Fact.DISK_DEFECTIVE),
            NodeAction.RELEASE);

    static final NodeRule RELEASE_FOR_DISK = new NodeRule(
            "N93",
            "the primary's disk is defective: release the lease, and leave the election to the standbys",
            facts -> mayRelease(facts) && facts.is(Fact.DISK_DEFECTIVE),
            NodeAction.RELEASE);

    private GivingWay() {}

    private static NodeRule stop(String id, String sentence, Fact cause) {
        return new NodeRule(
                id,
                sentence,
                facts -> facts.standing() == Standing.MINE_SAFE && facts.server() == Server.PRIMARY && facts.is(cause),
                NodeAction.KILL_SERVER);
    }

    private static boolean mayRelease(NodeFacts facts) {
        return facts.standing().renews()
                && facts.is(Fact.GIVING_WAY)
                && facts.isReadOnly()
                && !facts.is(Fact.GIVEN_BACK);
    }

    /** Returns the cause from the decision to kill the server until the next grant, or until the election has timed out. */
    public static Optional<GiveWayCause> cause(NodeView view) {
        if (isFor(view, GiveWayCause.DEFECTIVE_DISK)) {
            return Optional.of(GiveWayCause.DEFECTIVE_DISK);
        }
        return Optional.of(GiveWayCause.BLOCKED_PORT).filter(cause -> isFor(view, cause));
    }

    public static boolean isFor(NodeView view, GiveWayCause cause) {
        ClusterState state = view.state();
        return view.memory()
                        .ports()
                        .filter(own -> isRecent(own, cause, state.lastEpoch()))
                        .isPresent()
                && state.lease()
                        .map(Lease::holder)
                        .or(() -> state.vacancy().map(Vacancy::lastHolder))
                        .equals(Optional.of(view.self()));
    }

    /** Returns true if the last lease ended because of its holder's disk. The lease may expire before that holder can release it. */
    static boolean wasForDisk(ClusterView view, Vacancy vacancy) {
        boolean isReported = view.statuses().values().stream()
                .flatMap(seen -> seen.status().ports().stream())
                .anyMatch(report -> isRecent(report, GiveWayCause.DEFECTIVE_DISK, vacancy.epoch()));
        return isReported || vacancy.fields().has(ReasonFields.Flag.DEGRADED);
    }

    private static boolean isRecent(PortReport report, GiveWayCause cause, Epoch epoch) {
        return report.gaveWay(cause)
                .filter(last -> last.epoch().equals(epoch) && last.age().compareTo(cause.electionTimeout()) < 0)
                .isPresent();
    }

    /** Returns the standby that the others would elect without this node's promise, if giving way is allowed. */
    public static Optional<NodeId> successor(NodeView view) {
        return isAllowed(view) ? FactEvaluation.successor(view) : Optional.empty();
    }

    static boolean isAllowed(NodeView view) {
        ClusterState state = view.state();
        return view.memory().ports().filter(own -> own.gaveWay().isEmpty()).isPresent()
                && !state.activeSettings().isAsync()
                && !state.settings().isAsync()
                && !state.pause().blocksLeaseChanges();
    }
}
