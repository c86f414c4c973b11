package io.quorate.agent.bootstrap;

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

/** Asks the other voters of a founding again and again, and says whom it waits for. For one thread. */
final class FoundingRounds {
    private static final Logger LOG = LoggerFactory.getLogger(FoundingRounds.class);

    private final FoundingFacts facts;
    private final FoundingTiming timing;
    private final Rest rest;
    private final boolean isByInvitation;
    private final Map<NodeId, Address> others;
    private final VoterProbes probes;
    private final Claims claims;
    private final Reminder reminder = new Reminder(System::nanoTime);

    /** @param isByInvitation no option has told this start to found: it does so as long as the invitations are good */
    FoundingRounds(
            FoundingFacts facts,
            FoundingTiming timing,
            Rest rest,
            boolean isByInvitation,
            Map<NodeId, Address> others,
            VoterProbes probes,
            Claims claims) {
        this.facts = facts;
        this.timing = timing;
        this.rest = rest;
        this.isByInvitation = isByInvitation;
        this.others = Map.copyOf(others);
        this.probes = probes;
        this.claims = claims;
    }

    /** Blocks until all have answered, somebody's answer forbids it, or the time is over. Never {@link FoundingDecision.Await}. */
    FoundingDecision decide() throws InterruptedException {
        long start = System.nanoTime();
        while (true) {
            FoundingDecision decision = Founding.decide(facts, ask(), claims.own(), claims.present());
            if (!(decision instanceof FoundingDecision.Await await)) {
                return decision;
            }
            // Who was invited comes when a person has got to it.
            boolean isTooLate = isByInvitation && !isInvitationGood();
            if (isTooLate || timing.isOver(start)) {
                return givenUp(await, isTooLate);
            }
            tell(await);
            rest.pause(timing.pause());
        }
    }

    /**
     * After this node has founded, and before its Raft server runs for the first time: until the others have founded, or one of them runs. An
     * agent that was ended after it had answered, and before it could write the founding down, comes back as another process: it is told
     * that it is waited for, and that nobody has voted yet.
     */
    void awaitLaggards(ProbeResponder responder) throws InterruptedException {
        awaitOthers(responder);
        // Not where the agent is to end instead.
        responder.tellItRuns();
    }

    private void awaitOthers(ProbeResponder responder) throws InterruptedException {
        long start = System.nanoTime();
        Set<NodeId> missing = new TreeSet<>(others.keySet());
        while (!isAnybodyRunning(ask(), missing) && !missing.isEmpty()) {
            if (System.nanoTime() - start >= timing.laggards().toNanos()) {
                LOG.atWarn()
                        .addKeyValue("node", facts.node())
                        .log("the cluster begins without " + missing
                                + ", which has not founded it yet. If it is refused"
                                + " later, 'clusterctl member replace' takes it in anew");
                return;
            }
            responder.tellWhoIsLate(missing);
            if (reminder.isDue(missing.stream().map(NodeId::name).toList())) {
                LOG.atInfo()
                        .addKeyValue("node", facts.node())
                        .log("the cluster begins when " + missing + " has founded it, too");
            }
            rest.pause(timing.pause());
        }
    }

    /** Takes those that have founded from the missing. Who runs has stopped waiting, or does not know of it. */
    private static boolean isAnybodyRunning(Map<NodeId, ProbeAnswer> answers, Set<NodeId> missing) {
        boolean isRunning = false;
        for (Map.Entry<NodeId, ProbeAnswer> each : answers.entrySet()) {
            if (each.getValue() instanceof ProbeAnswer.Initialised founded) {
                missing.remove(each.getKey());
                isRunning |= !founded.waits();
            }
        }
        return isRunning;
    }

    private Map<NodeId, ProbeAnswer> ask() throws InterruptedException {
        Map<NodeId, ProbeAnswer> answers = new TreeMap<>(probes.askAll());
        answers.forEach((node, answer) -> claims.answered(node, answer, String.valueOf(others.get(node))));
        return answers;
    }

    private boolean isInvitationGood() {
        return facts.word().filter(FoundingRecord::foundsNow).isPresent();
    }

    private void tell(FoundingDecision.Await await) {
        List<String> reasons = new ArrayList<>(await.rivals());
        await.voters().forEach((node, why) -> reasons.add(node + "=" + why));
        if (!reminder.isDue(reasons)) {
            return;
        }
        await.rivals()
                .forEach(
                        rivals -> LOG.atWarn().addKeyValue("node", facts.node()).log(rivals));
        if (!await.voters().isEmpty()) {
            LOG.atInfo().addKeyValue("node", facts.node()).log("founding waits for " + await.voters());
        }
    }

    private FoundingDecision givenUp(FoundingDecision.Await await, boolean wasInvited) {
        return new FoundingDecision.Refuse("founding the cluster needs the answer of every configured voter, and "
                + (wasInvited
                        ? "as long as the invitations were good"
                        : "within " + timing.deadline().orElseThrow().toSeconds() + " s")
                + " these are missing: " + await.voters()
                + await.rivals().stream().map(rivals -> "; " + rivals).collect(Collectors.joining())
                + ". Start every node with --bootstrap, or give 'quorate-agent init' once more and invite them again; a"
                + " node that is not there yet must not be in peers");
    }
}
