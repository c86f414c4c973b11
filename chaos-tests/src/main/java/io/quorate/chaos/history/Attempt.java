package io.quorate.chaos.history;

import java.util.Optional;

/**
 * An operation from its invocation to its completion.
 *
 * @param completion the completion event; empty if the run ended first
 */
public record Attempt(Event invocation, Optional<Event> completion) {
    public Outcome outcome() {
        return completion
                .map(event -> switch (event.type()) {
                    case OK -> Outcome.OK;
                    case FAIL -> Outcome.FAIL;
                    case INFO, INVOKE -> Outcome.INFO;
                })
                .orElse(Outcome.INFO);
    }

    public boolean isOk() {
        return outcome() == Outcome.OK;
    }

    /** Returns true if this is a write whose success was reported to the client, so that it must be durable. */
    public boolean isAcknowledgement() {
        return isOk() && operation().isWrite();
    }

    /** Returns the operation, including its result if it succeeded. */
    public Operation operation() {
        return completion.map(Event::operation).orElse(invocation.operation());
    }

    public Optional<Stamp> stamp() {
        return completion.flatMap(Event::stamp);
    }

    /** Returns true if the operation succeeded on a server in recovery. */
    public boolean isOfStandby() {
        return isOk() && stamp().filter(stamp -> !stamp.isPrimary()).isPresent();
    }

    /**
     * Returns the index of the event after which the operation can no longer take effect, or {@link Long#MAX_VALUE} if
     * its outcome is unknown.
     */
    public long end() {
        return outcome() == Outcome.INFO ? Long.MAX_VALUE : last().index();
    }

    /** Returns the completion event, or the invocation if there is none. */
    public Event last() {
        return completion.orElse(invocation);
    }

    /** Returns true if this operation had ended before the other one began. */
    public boolean isBefore(Attempt other) {
        return end() < other.invocation.index();
    }
}
