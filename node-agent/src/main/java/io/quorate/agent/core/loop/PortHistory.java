package io.quorate.agent.core.loop;

import io.quorate.agent.core.server.PortProber;
import java.time.Duration;
import java.util.function.LongSupplier;

/** Tracks the probes of one running server's port, and decides when the next is due. Confined to the loop thread. */
final class PortHistory {
    /** The timeout of a probe, which allows for one retransmission of its first packet. */
    static final Duration TIMEOUT = Duration.ofMillis(1500);

    /** How long all probes must fail. A firewall reload or a few lost packets take less. */
    private static final Duration MIN_FAILURE = Duration.ofMillis(2500);

    /** After this time, a failure no longer causes frequent probes. It may be a permanent firewall rule. */
    private static final Duration NEW_FAILURE = Duration.ofSeconds(30);

    private final Stopwatch sinceProbe;
    private final Stopwatch sinceFirstFailure;
    private boolean isProbing;
    private boolean isFailing;
    private boolean isReachable;
    private boolean isUnreachable;

    PortHistory(LongSupplier nanoTime) {
        sinceProbe = new Stopwatch(nanoTime);
        sinceFirstFailure = new Stopwatch(nanoTime);
    }

    /** Records the start of a probe and returns true, if one is due. */
    boolean beginIfDue(Duration interval) {
        if (isProbing || (sinceProbe.isRunning() && sinceProbe.elapsed().compareTo(interval) < 0)) {
            return false;
        }
        isProbing = true;
        sinceProbe.restart();
        if (!isFailing) {
            sinceFirstFailure.restart();
        }
        return true;
    }

    void finish(PortProber.Result result) {
        boolean hasFailed = result == PortProber.Result.FAILED;
        isUnreachable = hasFailed && isFailing && sinceFirstFailure.elapsed().compareTo(MIN_FAILURE) >= 0;
        isReachable = result == PortProber.Result.REPLIED;
        isFailing = hasFailed;
        isProbing = false;
    }

    /** Discards a success that may predate a fault, and makes the next probe due. */
    void recheck() {
        isReachable = false;
        sinceProbe.stop();
    }

    boolean isFailing() {
        return isFailing;
    }

    boolean hasNewFailure() {
        return isFailing && sinceFirstFailure.elapsed().compareTo(NEW_FAILURE) < 0;
    }

    boolean isReachable() {
        return isReachable;
    }

    boolean isUnreachable() {
        return isUnreachable;
    }
}
