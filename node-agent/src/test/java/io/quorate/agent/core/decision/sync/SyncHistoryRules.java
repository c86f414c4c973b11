package io.quorate.agent.core.decision.sync;

import io.quorate.consensus.command.Promise;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The behaviour of the model's agents: either {@link #CORRECT}, or a variant with one bug.
 *
 * @param promise transforms a promise before it is reported
 * @param settles whether an agent does nothing while an older command may still be applied, and a new agent ensures
 *     that none can
 * @param takesStalePromises whether a promise for an earlier election is accepted
 * @param replacesCountedDirectories whether nodes are cloned at any time, even while they are synchronous standbys
 * @param frequentEvent an event that happens more often than usual, for bugs that show only then
 */
record SyncHistoryRules(
        Function<SyncView, SyncStep> plan,
        BiFunction<Promise, SyncHistory, Promise> promise,
        boolean settles,
        boolean takesStalePromises,
        boolean replacesCountedDirectories,
        BiConsumer<SyncHistory, SyncHistoryNode> frequentEvent) {
    static final SyncHistoryRules CORRECT = new SyncHistoryRules(
            SyncPlan::next, (promise, history) -> promise, true, false, false, (history, node) -> {});

    SyncHistoryRules withPlan(Function<SyncView, SyncStep> other) {
        return new SyncHistoryRules(
                other, promise, settles, takesStalePromises, replacesCountedDirectories, frequentEvent);
    }

    SyncHistoryRules withPromise(BiFunction<Promise, SyncHistory, Promise> other) {
        return new SyncHistoryRules(
                plan, other, settles, takesStalePromises, replacesCountedDirectories, frequentEvent);
    }

    SyncHistoryRules withUnsettledCommands() {
        return new SyncHistoryRules(
                plan, promise, false, takesStalePromises, replacesCountedDirectories, frequentEvent);
    }

    SyncHistoryRules withStalePromises() {
        return new SyncHistoryRules(plan, promise, settles, true, replacesCountedDirectories, frequentEvent);
    }

    SyncHistoryRules withReplacedDirectories() {
        return new SyncHistoryRules(plan, promise, settles, takesStalePromises, true, frequentEvent);
    }

    SyncHistoryRules withFrequentEvent(BiConsumer<SyncHistory, SyncHistoryNode> event) {
        return new SyncHistoryRules(plan, promise, settles, takesStalePromises, replacesCountedDirectories, event);
    }
}
