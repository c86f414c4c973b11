package io.quorate.agent.core.loop;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Lets a test block or fail the calls of one fake server at specific steps. Thread-safe. */
final class FakeSteps {
    /** The points at which a call can be blocked or made to fail. */
    enum Step {
        /** An observation has been taken but not returned yet. */
        OBSERVE,
        START,
        /** A clone has begun, and the server has not been stopped yet. */
        CLONE_BEGIN,
        /** A clone is about to change the data. */
        CLONE,
        CUT,
        /** The fence has been lowered for a promotion, and the lease has not been checked yet. */
        LOWERED,
        /** The promotion has been requested, and the server is still in recovery. */
        PROMOTE,
        /** The server is writable, and the call has not returned yet. */
        PROMOTED,
        ADMIT,
        KEEP_SLOTS,
        /** New synchronous standbys have been requested, and nothing has been changed yet. */
        APPLY_SYNC,
        /** The checkpoint before a planned stop is running, and clients are still writing. */
        CHECKPOINT,
        /** Clients are disconnected, and nothing has been shut down yet. */
        SHUT_DOWN,
        /** The server is down after a fast stop, and the call has not returned yet. */
        STOPPED
    }

    private final String node;
    private final Freeze freeze;
    private final Map<Step, Gate> gates = new EnumMap<>(Step.class);
    private final Map<Step, String> failures = new EnumMap<>(Step.class);
    private final Set<Step> broken = EnumSet.noneOf(Step.class);

    FakeSteps(String node, Freeze freeze) {
        this.node = node;
        this.freeze = freeze;
    }

    synchronized Gate holdAt(Step step) {
        Gate gate = new Gate(node + " " + step);
        gates.put(step, gate);
        return gate;
    }

    synchronized void failAt(Step step) {
        failures.put(step, step + " was made to fail");
    }

    /** Makes every call that reaches this step fail, until {@link #stopFailing} is called. */
    synchronized void failAlwaysAt(Step step) {
        broken.add(step);
        failAt(step);
    }

    synchronized void stopFailing(Step step) {
        broken.remove(step);
        failures.remove(step);
    }

    synchronized boolean isHeld() {
        return gates.values().stream().anyMatch(Gate::isHolding);
    }

    /** Returns the gate that blocks the next call at this step, unless it is already blocking a call. */
    synchronized Optional<Gate> gateAt(Step step) {
        return Optional.ofNullable(gates.get(step)).filter(gate -> !gate.isHolding());
    }

    /**
     * Blocks if the test has set a gate at this step. Returns a failure reason if the test wants the step to fail, or
     * if the agent is closed meanwhile.
     */
    Optional<String> pass(Step step) {
        freeze.hold();
        Optional<Gate> gate;
        Optional<String> failure;
        synchronized (this) {
            gate = gateAt(step);
            failure = Optional.ofNullable(broken.contains(step) ? failures.get(step) : failures.remove(step));
        }
        gate.ifPresent(Gate::pass);
        freeze.hold();
        return Thread.currentThread().isInterrupted() ? Optional.of(step + " was interrupted") : failure;
    }
}
