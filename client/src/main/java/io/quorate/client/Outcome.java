package io.quorate.client;

import io.quorate.common.RefusalCode;
import java.util.Optional;
import java.util.function.Function;

/**
 * The outcome of a request to the cluster. An unknown outcome is a separate case and must never be treated as a
 * rejection.
 *
 * @param <T> the type of the response
 */
public sealed interface Outcome<T> {
    /** Calls the handler's method for this case. */
    <R> R accept(Handler<T, R> handler);

    /** Applies the function to the response, if there is one. Any other outcome is returned unchanged. */
    default <U> Outcome<U> map(Function<T, U> form) {
        return then(value -> new Done<>(form.apply(value)));
    }

    /**
     * Returns the outcome of the next step, which receives the response. If there is no response, returns this outcome.
     */
    default <U> Outcome<U> then(Function<T, Outcome<U>> next) {
        return accept(new Handler<>() {
            @Override
            public Outcome<U> done(T value) {
                return next.apply(value);
            }

            @Override
            public Outcome<U> refused(String reason) {
                return new Refused<>(refusalCode().orElseThrow(), reason);
            }

            @Override
            public Outcome<U> invalid(String reason) {
                return new Invalid<>(reason);
            }

            @Override
            public Outcome<U> unreached(String reason) {
                return new Unreached<>(reason);
            }

            @Override
            public Outcome<U> unknown(String reason) {
                return new Unknown<>(reason);
            }
        });
    }

    /** Returns the code of a refusal, or empty for any other outcome. */
    default Optional<RefusalCode> refusalCode() {
        return this instanceof Refused<T> refused ? Optional.of(refused.code()) : Optional.empty();
    }

    /** Returns the reason why there is no response, or empty if there is one. */
    default Optional<String> obstacle() {
        return accept(new Handler<>() {
            @Override
            public Optional<String> done(T value) {
                return Optional.empty();
            }

            @Override
            public Optional<String> refused(String reason) {
                return Optional.of(reason);
            }

            @Override
            public Optional<String> invalid(String reason) {
                return Optional.of(reason);
            }

            @Override
            public Optional<String> unreached(String reason) {
                return Optional.of(reason);
            }

            @Override
            public Optional<String> unknown(String reason) {
                return Optional.of(reason);
            }
        });
    }

    /** The cluster responded. */
    record Done<T>(T value) implements Outcome<T> {
        @Override
        public <R> R accept(Handler<T, R> handler) {
            return handler.done(value);
        }
    }

    /** The cluster refused the request, which had no effect. */
    record Refused<T>(RefusalCode code, String reason) implements Outcome<T> {
        public Refused(String reason) {
            this(RefusalCode.OTHER, reason);
        }

        @Override
        public <R> R accept(Handler<T, R> handler) {
            return handler.refused(reason);
        }
    }

    /** The request names something that the cluster does not have or does not allow, and had no effect. */
    record Invalid<T>(String reason) implements Outcome<T> {
        @Override
        public <R> R accept(Handler<T, R> handler) {
            return handler.invalid(reason);
        }
    }

    /** No agent, or no coordinator, could be reached. The request had no effect. */
    record Unreached<T>(String reason) implements Outcome<T> {
        @Override
        public <R> R accept(Handler<T, R> handler) {
            return handler.unreached(reason);
        }
    }

    /** The request was sent, but no response arrived. It may have taken effect, or may still take effect. */
    record Unknown<T>(String reason) implements Outcome<T> {
        @Override
        public <R> R accept(Handler<T, R> handler) {
            return handler.unknown(reason);
        }
    }

    /**
     * Handles an outcome with one method for each case, so that adding a case causes a compile error wherever outcomes
     * are distinguished.
     */
    interface Handler<T, R> {
        R done(T value);

        R refused(String reason);

        R invalid(String reason);

        R unreached(String reason);

        R unknown(String reason);
    }
}
