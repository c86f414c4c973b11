package io.quorate.agent.core.loop;

import java.util.Optional;
import org.awaitility.Awaitility;

/**
 * Freezes a whole agent, as a debugger or an overloaded machine does, by blocking every call that it makes.
 * Thread-safe.
 */
final class Freeze {
    private volatile Optional<Gate> gate = Optional.empty();
    private volatile Optional<Thread> heldLoop = Optional.empty();

    void begin() {
        gate = Optional.of(new Gate("frozen agent"));
    }

    /** Starts the freeze, and waits until a call of the agent is blocked. */
    void awaitHeld() {
        begin();
        gate.ifPresent(Gate::awaitReached);
    }

    /** Starts the freeze, and waits until the loop is blocked. Another thread of the agent can be blocked earlier. */
    void awaitLoopHeld() {
        begin();
        Awaitility.await("the loop is blocked").until(() -> heldLoop.isPresent());
    }

    /** Waits until the loop that was blocked has exited. */
    void awaitLoopExit() {
        Thread loop = heldLoop.orElseThrow();
        Awaitility.await("the loop has exited").until(() -> !loop.isAlive());
    }

    /** Ends the freeze. A released call may immediately run into another freeze. */
    void end() {
        Optional<Gate> held = gate;
        gate = Optional.empty();
        held.ifPresent(Gate::open);
    }

    boolean isOn() {
        return gate.isPresent();
    }

    /** Blocks while the freeze is on. This is called wherever the agent calls one of its ports. */
    void hold() {
        if (isOn() && Thread.currentThread().getName().equals("agent-loop")) {
            heldLoop = Optional.of(Thread.currentThread());
        }
        gate.ifPresent(Gate::passUninterruptibly);
    }
}
