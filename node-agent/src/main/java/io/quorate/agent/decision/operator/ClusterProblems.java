package io.quorate.agent.decision.operator;

import io.quorate.agent.decision.Candidacy;
import io.quorate.agent.decision.FormatPlan;
import io.quorate.agent.decision.Obstacle;
import io.quorate.agent.decision.Wording;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.SwitchoverActivity;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Vacancy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Problems of the cluster as a whole: one method for each, in the order of the list. Pure. */
final class ClusterProblems {
    /** A switchover takes a few seconds; the coordinator gives one up after 45 s. */
    static final Duration LONG_PENDING = Duration.ofSeconds(20);

    private static final List<BiFunction<ClusterView, AnswerSource, Stream<Finding>>> RULES = List.of(
            ClusterProblems::notFounded,
            ClusterProblems::minority,
            ClusterProblems::released,
            ClusterProblems::noPrimary,
            ClusterProblems::paused,
            ClusterProblems::switchoverPending,
            ClusterProblems::nobodyCouldTakeOver,
            ClusterProblems::severalSystems,
            ClusterProblems::evenVoters,
            ClusterProblems::oldAgents);

    private ClusterProblems() {}

    static Stream<Finding> find(ClusterView view, AnswerSource vantage) {
        return RULES.stream().flatMap(rule -> rule.apply(view, vantage));
    }

    private static Stream<Finding> notFounded(ClusterView view, AnswerSource vantage) {
        return when(
                Harm.NO_PRIMARY,
                !view.state().isFounded(),
                "the cluster has not been founded yet",
                "start every configured agent with --bootstrap; founding needs all of them");
    }

    private static Stream<Finding> minority(ClusterView view, AnswerSource vantage) {
        String remedy = "start the agents that are down, or mend the network between them; writes end until then";
        if (vantage.leader().isEmpty()) {
            return when(
                    Harm.NO_PRIMARY,
                    true,
                    "no coordinator: " + vantage.node() + " sees no majority of the voters",
                    remedy);
        }
        boolean isUnconfirmed = vantage.isCoordinating() && !vantage.isConfirmed();
        return when(
                Harm.NO_PRIMARY,
                isUnconfirmed,
                "coordinator " + vantage.node() + " did not reach a majority of the voters",
                remedy);
    }

    private static Stream<Finding> released(ClusterView view, AnswerSource vantage) {
        return view.state().release().stream()
                .map(release -> Finding.ofCluster(
                        Harm.NO_PRIMARY,
                        "no primary: " + release.words()
                                + (release.isFinished() ? "" : because(view, release.holder())),
                        release.isFinished()
                                ? "run 'quorate-agent stop' on " + release.holder()
                                        + ", which waits until the data are free, then start PostgreSQL there as you would without Quorate"
                                : remedyForRelease(view, release.holder())));
    }

    private static String remedyForRelease(ClusterView view, NodeId holder) {
        String wayBack = "'clusterctl release --cancel' has the cluster go on";
        if (!view.isReachable(holder)) {
            return "start the agent on " + holder + ", which has to stop PostgreSQL there; " + wayBack;
        }
        return cause(view, holder).isPresent()
                ? wayBack
                : "wait until PostgreSQL on " + holder + " has stopped; " + wayBack;
    }

    private static Stream<Finding> noPrimary(ClusterView view, AnswerSource vantage) {
        ClusterState state = view.state();
        if (!state.isFounded() || view.primary().isPresent() || state.release().isPresent()) {
            return Stream.empty();
        }
        if (state.lease().isEmpty()) {
            return vacant(view);
        }
        Lease lease = state.lease().get();
        NodeId holder = lease.holder();
        if (vantage.leader().isEmpty()) {
            // Here no lease ends and no promotion comes, however long one waits.
            return when(
                    Harm.NO_PRIMARY,
                    true,
                    "no known primary: the last that " + vantage.node() + " has heard is that " + holder
                            + " holds the lease of epoch " + lease.epoch(),
                    "ask the other nodes: a majority of them may have gone on without " + vantage.node());
        }
        if (!view.isReachable(holder)) {
            return when(
                    Harm.NO_PRIMARY,
                    true,
                    "no known primary: " + holder + " holds the lease of epoch " + lease.epoch()
                            + " and does not report",
                    "wait: its lease ends by itself when it does not renew; then another node is chosen");
        }
        return when(
                Harm.NO_PRIMARY,
                true,
                "no primary yet: " + holder + " holds the lease of epoch " + lease.epoch() + " and is not primary"
                        + because(view, holder),
                remedy(view, holder, "wait for its promotion; if that does not come, read the log of its agent"));
    }

    private static Optional<String> cause(ClusterView view, NodeId node) {
        return view.fresh(node).flatMap(status -> status.remarks().cause());
    }

    private static String because(ClusterView view, NodeId node) {
        return cause(view, node).map(why -> ": " + why).orElse("");
    }

    private static String remedy(ClusterView view, NodeId node, String withoutCause) {
        return cause(view, node).map(why -> Remedies.of(node, why)).orElse(withoutCause);
    }

    private static Stream<Finding> vacant(ClusterView view) {
        ClusterState state = view.state();
        String what = "no primary: nobody holds the lease" + vacancy(state);
        Optional<Obstacle> obstacle =
                state.systemIdentifier().isEmpty() || state.pause().holdsDecisions()
                        ? Optional.empty()
                        : Candidacy.of(view).choice().obstacle();
        return when(
                Harm.NO_PRIMARY,
                true,
                what + obstacle.map(each -> "; " + each.reason()).orElse(""),
                obstacle.map(Obstacle::way).filter(way -> !way.isEmpty()).orElseGet(() -> remedyForVacancy(state)));
    }

    private static String vacancy(ClusterState state) {
        return state.vacancy().map(ClusterProblems::vacancy).orElse("");
    }

    private static String vacancy(Vacancy vacancy) {
        return " since " + vacancy.lastHolder() + (vacancy.released() ? " released" : " let expire") + " epoch "
                + vacancy.epoch() + (isFailure(vacancy.reason()) ? " (" + vacancy.reason() + ")" : "");
    }

    /** Not one of the sentences of the rules, which say what follows from it. */
    private static boolean isFailure(String reason) {
        return reason.contains(" failed: ");
    }

    private static String remedyForVacancy(ClusterState state) {
        return state.pause().holdsDecisions()
                ? "clusterctl resume: nothing is granted while the cluster is paused"
                : "wait for the choice; if it does not come, the nodes below say why they cannot be chosen";
    }

    private static Stream<Finding> paused(ClusterView view, AnswerSource vantage) {
        String by = view.state().pause().requestedBy();
        return switch (view.state().pause().kind()) {
            case RUNNING -> Stream.empty();
            case PAUSED ->
                when(
                        Harm.NO_SUCCESSOR,
                        true,
                        "paused" + (by.isEmpty() ? "" : " by " + by) + ": no automatic action, no failover",
                        "clusterctl resume");
            case RESUMING ->
                when(
                        Harm.NO_SUCCESSOR,
                        true,
                        "resuming: "
                                + view.holder()
                                        .map(holder -> holder + " has not armed its guard again yet")
                                        .orElse("not finished yet"),
                        "wait; if it stays so, start the agent of the holder");
        };
    }

    private static Stream<Finding> switchoverPending(ClusterView view, AnswerSource vantage) {
        Optional<Duration> pending =
                vantage.switchoverPendingFor().filter(duration -> duration.compareTo(LONG_PENDING) > 0);
        return view.state().switchover().stream()
                .filter(switchover -> pending.isPresent() && !SwitchoverActivity.isInLongCheckpoint(view))
                .map(switchover -> Finding.ofCluster(
                        Harm.WRITES_WAIT,
                        Wording.word(switchover.kind()) + " " + switchover.id() + " to " + switchover.to()
                                + " has been pending for " + Wording.seconds(pending.orElseThrow())
                                + because(view, switchover.to()),
                        remedy(
                                view,
                                switchover.to(),
                                "wait: the coordinator gives it up by itself; the log of " + switchover.to()
                                        + " says what it waits for")));
    }

    private static Stream<Finding> nobodyCouldTakeOver(ClusterView view, AnswerSource vantage) {
        Optional<NodeId> primary = view.primary();
        if (primary.isEmpty() || view.state().release().isPresent()) {
            return Stream.empty();
        }
        return when(
                Harm.NO_SUCCESSOR,
                Candidacy.of(view).choice().chosen().isEmpty(),
                "no standby could take over if " + primary.get() + " failed now",
                "bring a standby back, or add one; the problems of the nodes say what they lack");
    }

    private static Stream<Finding> severalSystems(ClusterView view, AnswerSource vantage) {
        if (view.state().systemIdentifier().isPresent()) {
            return Stream.empty();
        }
        Set<String> systems = view.state().members().keySet().stream()
                .flatMap(node -> view.fresh(node).flatMap(NodeStatus::systemIdentifier).stream())
                .map(Long::toUnsignedString)
                .collect(Collectors.toSet());
        return when(
                Harm.NO_PRIMARY,
                systems.size() > 1,
                "the nodes bring data of different database systems: " + Wording.list(systems),
                "keep the data directory that is to live on and move the others aside");
    }

    private static Stream<Finding> evenVoters(ClusterView view, AnswerSource vantage) {
        int voters = view.state().members().size();
        return when(
                Harm.ADVICE,
                voters > 0 && voters % 2 == 0,
                voters + " voters: an even number bears no more failures than " + (voters - 1),
                "add a witness, or remove a node");
    }

    /** Some know a later format of the log than others. */
    private static Stream<Finding> oldAgents(ClusterView view, AnswerSource vantage) {
        List<NodeId> old = FormatPlan.waitsFor(view.state(), view.statuses());
        return when(
                Harm.ADVICE,
                !old.isEmpty(),
                "the cluster goes on with format " + view.state().formatVersion() + " of its log: the agent of "
                        + Wording.list(old) + " is not known to understand format "
                        + (view.state().formatVersion() + 1),
                "upgrade it; until then there is a way back to the old release");
    }

    private static Stream<Finding> when(Harm harm, boolean isSo, String what, String remedy) {
        return isSo ? Stream.of(Finding.ofCluster(harm, what, remedy)) : Stream.empty();
    }
}
