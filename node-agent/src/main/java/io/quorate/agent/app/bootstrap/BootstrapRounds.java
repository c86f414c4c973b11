package io.quorate.agent.app.bootstrap;

import io.quorate.agent.config.Address;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeatedly probes the other initial voters during a bootstrap, and logs which ones are missing. Not thread-safe. */
final class BootstrapRounds {
    private static final Logger LOG = LoggerFactory.getLogger(BootstrapRounds.class);

    private final BootstrapFacts facts;
    private final BootstrapTiming timing;
    private final BootstrapSleeper sleeper;
    private final boolean isByJoinToken;
    private final Map<NodeId, Address> others;
    private final VoterProbes probes;
    private final BootstrapClaims claims;
    private final WaitLogThrottle logThrottle = new WaitLogThrottle(System::nanoTime);

    /**
     * Creates the probe loop.
     *
     * @param isByJoinToken whether the bootstrap was requested without a command-line option, in which case it
     *     continues only while the join tokens are valid
     */
    BootstrapRounds(
            BootstrapFacts facts,
            BootstrapTiming timing,
            BootstrapSleeper sleeper,
            boolean isByJoinToken,
            Map<NodeId, Address> others,
            VoterProbes probes,
            BootstrapClaims claims) {
        this.facts = facts;
        this.timing = timing;
        this.sleeper = sleeper;
        this.isByJoinToken = isByJoinToken;
        this.others = Map.copyOf(others);
        this.probes = probes;
        this.claims = claims;
    }

    /**
     * Blocks until all voters have responded, a response rules out the bootstrap, or the time limit is reached. Never
     * returns {@link BootstrapDecision.Await}.
     */
    BootstrapDecision decide() throws InterruptedException {
        long start = System.nanoTime();
        while (true) {
            BootstrapDecision decision = BootstrapRules.decide(facts, probeAll(), claims.ownId(), claims.recent());
            if (!(decision instanceof BootstrapDecision.Await await)) {
                return decision;
            }
            // A node with a join token appears only when an operator gets around to starting it.
            boolean isTooLate = isByJoinToken && !isJoinTokenValid();
            if (isTooLate || timing.isExpired(start)) {
                return timedOut(await, isTooLate);
            }
            logWaiting(await);
            sleeper.pause(timing.pause());
        }
    }

    /**
     * Waits until the other voters have completed the bootstrap, or one of them runs its Raft server. This is called
     * after this node has bootstrapped and before its Raft server first runs. An agent that stopped after responding,
     * but before writing its marker, returns as a new process. It then learns from this node that it is expected and
     * that no vote has been cast yet.
     */
    void awaitLaggards(ProbeResponder responder) throws InterruptedException {
        awaitOthers(responder);
        // This is skipped if the wait was interrupted because the agent is shutting down.
        responder.markRaftStarted();
    }

    private void awaitOthers(ProbeResponder responder) throws InterruptedException {
        long start = System.nanoTime();
        Set<NodeId> missing = new TreeSet<>(others.keySet());
        while (!isAnyNodeRunning(probeAll(), missing) && !missing.isEmpty()) {
            if (System.nanoTime() - start >= timing.laggardTimeout().toNanos()) {
                LOG.atWarn()
                        .addKeyValue("node", facts.node())
                        .log(
                                "starting the cluster without " + missing
                                        + ", which did not complete the bootstrap in time. If such a node is refused later, add it again with 'clusterctl member replace'");
                return;
            }
            responder.setLateNodes(missing);
            if (logThrottle.isDue(missing.stream().map(NodeId::name).toList())) {
                LOG.atInfo()
                        .addKeyValue("node", facts.node())
                        .log("waiting for " + missing + " to complete the bootstrap before starting the cluster");
            }
            sleeper.pause(timing.pause());
        }
    }

    /**
     * Removes the initialised nodes from {@code missing}, and returns true if any of them runs its Raft server. Such a
     * node has stopped waiting, or does not know about this wait.
     */
    private static boolean isAnyNodeRunning(Map<NodeId, ProbeAnswer> answers, Set<NodeId> missing) {
        boolean isRunning = false;
        for (Map.Entry<NodeId, ProbeAnswer> each : answers.entrySet()) {
            if (each.getValue() instanceof ProbeAnswer.Initialised initialised) {
                missing.remove(each.getKey());
                isRunning |= !initialised.waits();
            }
        }
        return isRunning;
    }

    private Map<NodeId, ProbeAnswer> probeAll() throws InterruptedException {
        Map<NodeId, ProbeAnswer> answers = new TreeMap<>(probes.probeAll());
        answers.forEach((node, answer) -> claims.recordResponse(node, answer, String.valueOf(others.get(node))));
        return answers;
    }

    private boolean isJoinTokenValid() {
        return facts.tokenRecord().filter(BootstrapRecord::isBootstrapRequested).isPresent();
    }

    private void logWaiting(BootstrapDecision.Await await) {
        List<String> reasons = new ArrayList<>(await.duplicates());
        await.voters().forEach((node, why) -> reasons.add(node + "=" + why));
        if (!logThrottle.isDue(reasons)) {
            return;
        }
        await.duplicates()
                .forEach(
                        rivals -> LOG.atWarn().addKeyValue("node", facts.node()).log(rivals));
        if (!await.voters().isEmpty()) {
            LOG.atInfo().addKeyValue("node", facts.node()).log("bootstrap is waiting for " + await.voters());
        }
    }

    private BootstrapDecision timedOut(BootstrapDecision.Await await, boolean isByJoinToken) {
        return new BootstrapDecision.Refuse(
                "could not create the cluster: every configured voter must respond "
                        + (isByJoinToken
                                ? "before the join tokens expire"
                                : "within " + timing.deadline().orElseThrow().toSeconds() + " s")
                        + ", but these are missing: " + await.voters()
                        + await.duplicates().stream()
                                .map(rivals -> "; " + rivals)
                                .collect(Collectors.joining())
                        + ". Start every node with --bootstrap, or run 'quorate-agent init' again and use the new join tokens. Do not list a node in peers before it exists");
    }
}
