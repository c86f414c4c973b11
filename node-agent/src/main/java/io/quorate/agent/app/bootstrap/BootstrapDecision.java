package io.quorate.agent.app.bootstrap;

import io.quorate.consensus.model.NodeId;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The decision whether the Raft server of this node may start. */
sealed interface BootstrapDecision {

    <R> R accept(Handler<R> handler);

    /** A visitor with one method for each kind of decision. */
    interface Handler<R> {
        R start(Start decision);

        R bootstrap(Bootstrap decision);

        R join(Join decision);

        R await(Await decision);

        R refuse(Refuse decision);
    }

    /** Starts normally, because the node is initialised and its Raft log exists. */
    record Start() implements BootstrapDecision {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.start(this);
        }
    }

    /** Bootstraps the cluster: writes the marker with the tokens of all voters, and then starts. */
    record Bootstrap(SortedSet<String> tokens) implements BootstrapDecision {
        public Bootstrap {
            tokens = Collections.unmodifiableSortedSet(new TreeSet<>(tokens));
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.bootstrap(this);
        }
    }

    /**
     * Joins the existing Raft group to which the node was added: writes the marker, and then starts with an empty voter
     * list.
     */
    record Join() implements BootstrapDecision {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.join(this);
        }
    }

    /**
     * Waits for other voters.
     *
     * @param voters the voters that have yet to respond, each with the reason why its response is missing
     * @param duplicates one message for each node name that several waiting agents claim
     */
    record Await(SortedMap<NodeId, String> voters, SortedSet<String> duplicates) implements BootstrapDecision {
        public Await {
            voters = Collections.unmodifiableSortedMap(new TreeMap<>(voters));
            duplicates = Collections.unmodifiableSortedSet(new TreeSet<>(duplicates));
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.await(this);
        }
    }

    /**
     * Refuses to start.
     *
     * @param message the problem and its remedy, for the operator
     */
    record Refuse(String message) implements BootstrapDecision {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.refuse(this);
        }
    }
}
