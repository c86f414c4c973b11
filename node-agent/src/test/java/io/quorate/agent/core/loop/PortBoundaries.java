package io.quorate.agent.core.loop;

import io.quorate.consensus.command.ClusterCommand;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the boundaries between the steps of an agent: before and after each call to one of its ports, and before and
 * after each callback from a port. Between two boundaries, an agent changes only its own memory. A test can stop the
 * agent at any boundary. Thread-safe.
 */
final class PortBoundaries {
    /** The names of the calls that change nothing. */
    private static final Set<String> READ_ONLY_CALLS = Set.of(
            "observe",
            "poll",
            "problems",
            "remarks",
            "isRecoveryAdvancing",
            "portProber",
            "rejoinSteps",
            "walSteps",
            "uninterruptibleSessions",
            "view",
            "armedUntil",
            "complete",
            "toString",
            "equals",
            "hashCode");

    private final Freeze freeze;

    // The following fields are guarded by this object's lock.
    private final List<Boundary> passed = new ArrayList<>();
    private final Map<String, Integer> counts = new HashMap<>();
    private Optional<Boundary> awaited = Optional.empty();
    private Runnable stop = () -> {};

    /**
     * One boundary between two steps.
     *
     * @param step the call, and whether it is about to be made or has been made
     * @param time the occurrence of that step, counted from 1
     */
    record Boundary(String step, int time) {
        /** Returns true if this boundary is before or after the given call, or at a callback within it. */
        boolean isOf(String call) {
            return step.endsWith(" " + call);
        }

        @Override
        public String toString() {
            return step + " (" + time + ")";
        }
    }

    /**
     * Creates the tracker.
     *
     * @param freeze freezes the whole agent, including read-only calls
     */
    PortBoundaries(Freeze freeze) {
        this.freeze = freeze;
    }

    /** Returns a proxy for the port that records its boundaries. */
    <T> T around(Class<T> port, T real) {
        return port.cast(Proxy.newProxyInstance(
                port.getClassLoader(), new Class<?>[] {port}, (proxy, method, given) -> call(real, method, given)));
    }

    /** Resets the recorded boundaries and their counts. */
    synchronized void begin() {
        passed.clear();
        counts.clear();
    }

    /** Makes the agent thread that reaches the boundary run the given action, once. */
    synchronized void stopAt(Boundary boundary, Runnable onThread) {
        begin();
        awaited = Optional.of(boundary);
        stop = onThread;
    }

    /** Returns the boundaries that were passed since the last reset, in order. */
    synchronized List<Boundary> passed() {
        return List.copyOf(passed);
    }

    private @Nullable Object call(Object real, Method method, Object @Nullable [] given) throws Throwable {
        boolean isReadOnly = READ_ONLY_CALLS.contains(method.getName());
        Object[] arguments = given == null ? new Object[0] : given.clone();
        String step = name(method, arguments);
        for (int i = 0; i < arguments.length; i++) {
            if (arguments[i] instanceof BooleanSupplier question) {
                arguments[i] = asked(step, question);
            }
        }
        freeze.hold();
        if (!isReadOnly) {
            pass("before " + step);
        }
        try {
            return method.invoke(real, arguments);
        } catch (InvocationTargetException thrown) {
            throw thrown.getCause() == null ? thrown : thrown.getCause();
        } finally {
            if (!isReadOnly) {
                pass("after " + step);
            }
            freeze.hold();
        }
    }

    private BooleanSupplier asked(String step, BooleanSupplier question) {
        return () -> {
            pass("before the question of " + step);
            boolean answer = question.getAsBoolean();
            pass("after the question of " + step);
            return answer;
        };
    }

    private static String name(Method method, Object[] arguments) {
        boolean isCommand = arguments.length > 0 && arguments[0] instanceof ClusterCommand;
        return isCommand ? arguments[0].getClass().getSimpleName() : method.getName();
    }

    private void pass(String step) {
        Runnable reached = () -> {};
        synchronized (this) {
            Boundary boundary = new Boundary(step, counts.merge(step, 1, Integer::sum));
            passed.add(boundary);
            if (awaited.equals(Optional.of(boundary))) {
                awaited = Optional.empty();
                reached = stop;
            }
        }
        reached.run();
    }
}
