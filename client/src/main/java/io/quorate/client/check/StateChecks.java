package io.quorate.client.check;

import io.quorate.client.check.Finding.Judgement;
import io.quorate.common.ProblemCode;
import io.quorate.common.status.MemberHealth;
import io.quorate.common.status.MemberRole;
import io.quorate.common.status.MemberState;
import io.quorate.common.status.MemberView;
import io.quorate.common.status.ProblemList;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.Problem;
import java.util.Optional;
import java.util.stream.Stream;

/** The checks of one node that are based on the cluster status. */
final class StateChecks {
    private StateChecks() {}

    static Judgement role(ClusterStatus status, MemberStatus member) {
        Judgement state = withUnfitness(state(status, member), status, member);
        return status.getProblemsList().stream()
                .filter(problem ->
                        problem.getNode().equals(MemberView.of(member).name())
                                && ProblemCode.of(problem.getCode()) == ProblemCode.NODE_DEGRADED)
                .findFirst()
                .map(problem -> Judgement.warning(state.text() + "; " + problem.getWhat())
                        .atLeast(state.verdict()))
                .orElse(state);
    }

    /** Adds the node's worst defect. It is critical on the primary, as is a new sort order that all nodes share. */
    static Judgement withUnfitness(Judgement other, ClusterStatus status, MemberStatus member) {
        Verdict verdict = member.getUnfit() ? Verdict.WARNING : Verdict.CRITICAL;
        Stream<Problem> ofAllNodes = status.getProblemsList().stream()
                .filter(problem -> member.getMember().getName().equals(status.getPrimary())
                        && problem.getNode().isEmpty()
                        && ProblemCode.of(problem.getCode()) == ProblemCode.UNFIT_COLLATION);
        return Stream.concat(ProblemList.unfitnessOf(status, member).stream(), ofAllNodes)
                .findFirst()
                .map(problem -> Judgement.warning(other.text() + "; " + problem.getWhat() + "; " + problem.getRemedy())
                        .atLeast(verdict)
                        .atLeast(other.verdict()))
                .orElse(other);
    }

    private static Judgement state(ClusterStatus status, MemberStatus member) {
        MemberView view = MemberView.of(member);
        if (view.state().isEmpty()) {
            return Judgement.unknown("the state of the node is unknown");
        }
        Optional<Judgement> lastCopy = status.getProblemsList().stream()
                .filter(problem -> problem.getNode().equals(view.name())
                        && ProblemCode.of(problem.getCode()) == ProblemCode.RELATION_DATA_MISSING)
                .map(problem -> Judgement.critical(problem.getWhat() + "; "
                        + ProblemCode.RELATION_DATA_MISSING.hint(view.name()).text()))
                .findFirst();
        if (lastCopy.isPresent()) {
            return lastCopy.get();
        }
        MemberState state = view.state().get();
        return switch (state) {
            case RUNNING -> running(status, view);
            case STREAMING -> streaming(view, MemberHealth.of(member));
            case CATCHING_UP, CLONING, REWINDING, STARTING ->
                Judgement.warning("the node is " + state.word()
                        + view.operation().map(text -> " (" + text + ")").orElse(""));
            case STOPPED -> Judgement.critical("PostgreSQL is stopped");
            case FENCED -> Judgement.critical("the node is fenced: it accepts no writes and does not stream WAL");
            case UNREACHABLE -> Judgement.critical("the agent is not reporting its status");
        };
    }

    private static Judgement streaming(MemberView view, MemberHealth health) {
        String text = "standby, streaming"
                + view.upstream().map(from -> " from " + from).orElse("");
        return health.replayStop()
                .or(health::refusal)
                .map(why -> Judgement.warning(text + ", but " + why))
                .or(() -> health.checkFailure().map(Judgement::unknown))
                .or(() -> health.warning().map(why -> Judgement.warning(text + ", but " + why)))
                .orElseGet(() -> Judgement.ok(text));
    }

    private static Judgement running(ClusterStatus status, MemberView view) {
        return switch (view.role()) {
            case WITNESS -> Judgement.ok("witness");
            case PRIMARY ->
                status.hasLease() && status.getLease().getHolder().equals(view.name())
                        ? Judgement.ok("primary, epoch " + status.getLease().getEpoch())
                        : Judgement.critical("the node reports that it is the primary, but does not hold the lease");
            case STANDBY, UNKNOWN -> Judgement.unknown("the role of the PostgreSQL server is unknown");
        };
    }

    static Judgement lag(ClusterStatus status, MemberStatus member, Thresholds thresholds) {
        MemberView view = MemberView.of(member);
        if (view.role() == MemberRole.WITNESS) {
            return Judgement.ok("a witness has no PostgreSQL server");
        }
        if (view.isIn(MemberState.UNREACHABLE)) {
            return Judgement.critical("the agent is not reporting its status");
        }
        if (view.name().equals(status.getPrimary())) {
            return Judgement.ok("the node is the primary");
        }
        if (SourceStatus.isFollowing(status) && SourceStatus.fault(status).isPresent()) {
            return Judgement.unknown("the replication lag is unknown while the source has no primary");
        }
        return view.lagBytes()
                .map(lag -> Judgement.fromThresholds(thresholds, lag, Unit.BYTES.text(lag) + " behind the primary"))
                .orElseGet(() -> Judgement.unknown("the replication lag is unknown"));
    }
}
