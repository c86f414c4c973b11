package io.quorate.agent.decision;

import io.quorate.agent.decision.NodeFacts.Guard;
import io.quorate.agent.decision.NodeFacts.Identity;
import io.quorate.agent.decision.NodeFacts.Server;
import io.quorate.agent.decision.NodeFacts.Standing;
import io.quorate.agent.decision.NodeFacts.Work;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;

/** The facts that a node's rule had before it, in words for people: whose lease and which server always, others where they are unusual. Pure. */
public final class NodeFactsText {
    private NodeFactsText() {}

    public static List<String> facts(NodeFacts facts) {
        List<String> words = new ArrayList<>();
        words.add(lease(facts.standing()));
        words.add(server(facts.server()));
        say(words, facts.is(Fact.LOG_DEAD), Fact.LOG_DEAD.words());
        say(words, facts.guard() == Guard.DEAD, "no guard is alive");
        say(words, facts.work() == Work.BACKING_OFF, "the last operation failed a moment ago");
        say(words, facts.identity() == Identity.FOREIGN, "the data is another cluster's");
        say(words, facts.identity() == Identity.FORMER, "the cluster has replaced these data");
        say(words, facts.server() == Server.STANDBY, receiver(facts));
        for (Fact fact : EnumSet.complementOf(EnumSet.of(Fact.LOG_DEAD))) {
            say(words, facts.is(fact), fact.words());
            if (fact == Fact.DATA_UNUSABLE && facts.is(fact)) {
                say(words, facts.is(Fact.PRIMARY_UP), "the primary is up");
                say(words, !facts.is(Fact.COUNTED), "no election counts on this node's data");
            }
        }
        say(
                words,
                !facts.isBare() && !facts.isForeign() && !facts.is(Fact.FENCE_STANDS),
                "the standing fence does not stand");
        return words;
    }

    private static void say(List<String> words, boolean isSo, String what) {
        if (isSo && !what.isEmpty()) {
            words.add(what);
        }
    }

    private static String lease(Standing standing) {
        return switch (standing) {
            case NOT_TOLD -> "whose lease it is is not known yet";
            case NOT_TOLD_SAFE -> "whose lease it is is not known yet; the guard still has a deadline ahead";
            case NOT_FOUNDED -> "there is no cluster yet";
            case NO_MEMBER -> "this node was taken out of the cluster";
            case VACANT -> "nobody holds the lease";
            case OTHERS -> "another node holds the lease";
            case MINE_NEW -> "this node was granted the lease and has not renewed it yet";
            case MINE_SAFE -> "this node holds the lease, and its deadline lies ahead";
            case MINE_PASSED -> "this node held the lease, and its deadline has passed";
            case MINE_PAUSED -> "this node holds the lease, which rests in a pause";
            case MINE_RESUMING -> "this node holds the lease, and a resume waits for its renewal";
        };
    }

    private static String server(Server server) {
        return switch (server) {
            case NO_DATA -> "there is no data directory";
            case UNFINISHED -> "a clone, rewind or initdb has not ended";
            case FOREIGN -> "the data directory holds what is not the cluster's";
            case DOWN -> "PostgreSQL is down";
            case STARTING -> "PostgreSQL is starting";
            case SILENT -> "PostgreSQL does not answer";
            case HUNG -> "PostgreSQL has not answered, come up or written for too long";
            case DISPLACED -> "PostgreSQL runs in a directory that was renamed, removed or covered";
            case REFUSING -> "PostgreSQL runs, and refuses the agent";
            case REFUSING_PRIMARY -> "PostgreSQL accepts writes, and refuses the agent";
            case SLOW_STANDBY -> "PostgreSQL was last seen in recovery, and is slow to answer";
            case SLOW_PRIMARY -> "PostgreSQL accepts writes, and is slow to answer";
            case STANDBY -> "PostgreSQL is in recovery";
            case STALLED -> "PostgreSQL gets no write onto its disk";
            case PRIMARY -> "PostgreSQL accepts writes";
        };
    }

    private static String receiver(NodeFacts facts) {
        return switch (facts.lineage()) {
            case DIVERGED -> "its WAL has left the primary's line";
            case WAL_GONE -> "the primary has removed WAL that it lacks";
            case NOT_TOLD, IN_LINE ->
                switch (facts.receiver()) {
                    case CUT -> "it receives from nobody";
                    case AT_PRIMARY -> "it is to receive from the primary";
                    case ELSEWHERE -> "it receives from a node that is not the primary";
                };
        };
    }
}
