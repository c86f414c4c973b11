package io.quorate.chaos.history;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * An operation of a client or of the nemesis. The result of a read is empty at its invocation, and stays empty unless
 * the read succeeds.
 */
public sealed interface Operation
        permits Operation.SetAdd,
                Operation.SetRead,
                Operation.Transaction,
                Operation.Transfer,
                Operation.Balances,
                Operation.Increment,
                Operation.Count,
                Operation.Probe,
                Operation.LocalCommit,
                Fault {
    <R> R accept(Handler<R> handler);

    /** Returns true if the operation changes rows, so that its success guarantees durability. */
    boolean isWrite();

    /** Inserts an ID that no other operation inserts. */
    record SetAdd(long element) implements Operation {
        @Override
        public boolean isWrite() {
            return true;
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.setAdd(this);
        }
    }

    /**
     * Reads the IDs in [from, until).
     *
     * @param isFinal true for the read after all faults have been healed and all clients have stopped
     */
    record SetRead(long from, long until, boolean isFinal, Optional<List<Long>> elements) implements Operation {
        public SetRead {
            elements = elements.map(List::copyOf);
        }

        /** Returns a read of all IDs. */
        public static SetRead whole(boolean isFinal, Optional<List<Long>> elements) {
            return new SetRead(Long.MIN_VALUE, Long.MAX_VALUE, isFinal, elements);
        }

        public boolean isWhole() {
            return from == Long.MIN_VALUE && until == Long.MAX_VALUE;
        }

        public boolean covers(long element) {
            return from <= element && element < until;
        }

        @Override
        public boolean isWrite() {
            return false;
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.setRead(this);
        }
    }

    /** Several steps in one transaction. */
    record Transaction(List<Step> steps) implements Operation {
        public Transaction {
            steps = List.copyOf(steps);
        }

        @Override
        public boolean isWrite() {
            return steps.stream().anyMatch(Step.Append.class::isInstance);
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.transaction(this);
        }
    }

    /** Moves an amount between two accounts. */
    record Transfer(int from, int to, long amount) implements Operation {
        @Override
        public boolean isWrite() {
            return true;
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.transfer(this);
        }
    }

    /** Reads all accounts in one snapshot. */
    record Balances(Optional<Map<Integer, Long>> byAccount) implements Operation {
        public Balances {
            byAccount = byAccount.map(found -> Collections.unmodifiableMap(new TreeMap<>(found)));
        }

        @Override
        public boolean isWrite() {
            return false;
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.balances(this);
        }
    }

    /**
     * Adds to the counter.
     *
     * @param by the amount, which must be positive
     */
    record Increment(long by) implements Operation {
        public Increment {
            if (by <= 0) {
                throw new IllegalArgumentException("the increment must be positive, but is " + by);
            }
        }

        @Override
        public boolean isWrite() {
            return true;
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.increment(this);
        }
    }

    /** Reads the counter. */
    record Count(Optional<Long> value) implements Operation {
        @Override
        public boolean isWrite() {
            return false;
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.count(this);
        }
    }

    /**
     * Queries the identity of one node, and tries to write a row there.
     *
     * @param asked the name of the node
     * @param hasWritten whether the row was committed; empty while that is unknown
     */
    record Probe(String asked, Optional<Boolean> hasWritten) implements Operation {
        @Override
        public boolean isWrite() {
            return hasWritten.orElse(true);
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.probe(this);
        }
    }

    /**
     * Inserts a row on one node with {@code synchronous_commit=local}. Its success shows that the node was writable.
     * The row may be lost in a failover, so this operation does not count as an acknowledged write.
     */
    record LocalCommit(String node) implements Operation {
        @Override
        public boolean isWrite() {
            return false;
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.localCommit(this);
        }
    }

    /** Handles an operation, with one method for each type. */
    interface Handler<R> {
        R setAdd(SetAdd operation);

        R setRead(SetRead operation);

        R transaction(Transaction operation);

        R transfer(Transfer operation);

        R balances(Balances operation);

        R increment(Increment operation);

        R count(Count operation);

        R probe(Probe operation);

        R localCommit(LocalCommit operation);

        R fault(Fault operation);
    }
}
