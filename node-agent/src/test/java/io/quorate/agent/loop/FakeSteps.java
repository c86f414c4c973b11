package io.quorate.agent.loop;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Where a test holds the calls of one fake server, or lets them fail. Thread-safe. */
final class FakeSteps {
    /** Where a call can be held, or made to fail. */
    enum Step {
        /** A look has been taken and not been told yet. */
        LOOK,
        START,
        /** The server has not been stopped yet. */
        CLONE_BEGIN,
        /** Nothing has been changed yet. */
        CLONE,
        CUT,
        /** The fence is lowered for a promotion, and the lease has not been asked for yet. */
        LOWERED,
        /** Asked to promote, and still in recovery. */
        PROMOTE,
        /** Writable, and its caller has not been told yet. */
        PROMOTED,
        ADMIT,
        KEEP_SLOTS,
        /** Asked to wait for other standbys, and nothing has been changed yet. */
        APPLY_SYNC,
        /** In the checkpoint before a planned stop, while clients still write. */
        CHECKPOINT,
        /** Clients are out, and nothing has been shut down yet. */
        SHUT_DOWN,
        /** Down after a fast stop, and its caller has not been told yet. */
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

    /** Every call that comes to this step fails until it is {@link #mend}ed. */
    synchronized void failAlwaysAt(Step step) {
        broken.add(step);
        failAt(step);
    }

    synchronized void mend(Step step) {
        broken.remove(step);
        failures.remove(step);
    }

    synchronized boolean isHeld() {
        return gates.values().stream().anyMatch(Gate::isHolding);
    }

    /** Where the next call that comes to this step is held, unless one stands there already. */
    synchronized Optional<Gate> gateAt(Step step) {
        return Optional.ofNullable(gates.get(step)).filter(gate -> !gate.isHolding());
    }

    /** Waits where the test wants it; the reason when the test wants it to fail, or when the agent is closed meanwhile. */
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
