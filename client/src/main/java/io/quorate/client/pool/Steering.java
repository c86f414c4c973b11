package io.quorate.client.pool;

import io.quorate.client.Endpoint;
import io.quorate.proto.v1.PoolReport;
import io.quorate.proto.v1.WritableNode;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Brings a pool to what the latest news ask for, step by step. What fails is told once, and tried again by the next step. For one thread. */
final class Steering {
    private static final Duration FOR_DRAIN = Duration.ofMillis(20);

    private final Pool pool;
    private final Duration longestPause;
    private final LongSupplier nanoTime;
    private final Consumer<String> say;
    private boolean isTakenOver;
    /** Where the pool leads; empty before the first time. */
    private String address = "";

    private boolean mayHaveFormerConnections;
    private Optional<Pause> pause = Optional.empty();
    /** The switchover whose pause has lasted too long: there is no second one for it. */
    private long givenUp;

    private String failure = "";
    private PoolReport answer = PoolReport.getDefaultInstance();

    Steering(Pool pool, Duration longestPause, LongSupplier nanoTime, Consumer<String> say) {
        this.pool = pool;
        this.longestPause = longestPause;
        this.nanoTime = nanoTime;
        this.say = say;
    }

    /** What the agents are to know: which switchover need not wait any longer. */
    PoolReport answer() {
        return answer;
    }

    /** The next step waits for the pool, and should come at once. */
    boolean isDraining() {
        return pause.filter(held -> held.switchover() != answer.getAnswersSwitchover())
                .isPresent();
    }

    /** @throws ConsoleRefusal if the pool has never let this process in, and says that it will not */
    void step(Optional<WritableNode> primary) throws ConsoleRefusal, InterruptedException {
        long asked = primary.map(WritableNode::getPauseForSwitchover).orElse(0L);
        try {
            endLongPause();
            if (!isTakenOver) {
                takeOver(primary);
            }
            if (primary.isPresent()) {
                steer(primary.get(), asked);
            }
            if (!failure.isEmpty()) {
                say.accept("PgBouncer can be steered again");
            }
            failure = "";
        } catch (IOException e) {
            if (!isTakenOver && e instanceof ConsoleRefusal refusal) {
                throw refusal;
            }
            fail(String.valueOf(e.getMessage()), asked);
        }
    }

    private void takeOver(Optional<WritableNode> primary) throws IOException {
        // PgBouncer does not start without its file.
        Optional<IOException> notPointed = primary.flatMap(this::tryToPoint);
        try {
            pool.takeOver();
        } catch (IOException e) {
            throw notPointed.orElse(e);
        }
        isTakenOver = true;
        if (notPointed.isPresent()) {
            throw notPointed.get();
        }
    }

    /** Returns the failure instead of throwing it, so that the caller can end a pause first. */
    private Optional<IOException> tryToPoint(WritableNode primary) {
        try {
            point(primary);
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(e);
        }
    }

    private void steer(WritableNode primary, long asked) throws IOException, InterruptedException {
        boolean isPauseOver = pause.filter(held -> held.switchover() != asked).isPresent();
        // A mistake in the file keeps nobody waiting where the pool leads to the primary already.
        if (isPauseOver && address.equals(primary.getPostgresAddress())) {
            resume();
        }
        Optional<IOException> notPointed = tryToPoint(primary);
        if (isPauseOver && pause.isPresent()) {
            resume();
        }
        if (notPointed.isPresent()) {
            throw notPointed.get();
        }
        if (asked == 0) {
            givenUp = 0;
            answer = PoolReport.getDefaultInstance();
        }
        if (asked != 0 && asked != givenUp) {
            hold(asked);
        } else if (mayHaveFormerConnections) {
            pool.endFormerConnections(Endpoint.parse(primary.getPostgresAddress()));
            mayHaveFormerConnections = false;
        }
    }

    private void point(WritableNode primary) throws IOException {
        if (pool.pointAt(Endpoint.parse(primary.getPostgresAddress()))) {
            // Where the pool led before this follower began may be another name of the same server.
            mayHaveFormerConnections |= !address.isEmpty() && !address.equals(primary.getPostgresAddress());
            address = primary.getPostgresAddress();
            say.accept("PgBouncer leads to " + primary.getNode() + " at " + primary.getPostgresAddress() + ", epoch "
                    + primary.getEpoch());
        }
    }

    private void hold(long switchover) throws IOException, InterruptedException {
        if (pause.isEmpty() && answer.getAnswersSwitchover() != switchover) {
            pause = Optional.of(new Pause(switchover, nanoTime.getAsLong()));
            pool.pause(longestPause);
        }
        if (isDraining() && pool.isDrained(FOR_DRAIN)) {
            answer = PoolReport.newBuilder().setAnswersSwitchover(switchover).build();
            say.accept("paused for switchover " + switchover);
        }
    }

    private void endLongPause() throws IOException {
        if (pause.isPresent() && lasted(pause.get()).compareTo(longestPause) >= 0) {
            givenUp = pause.get().switchover();
            String why = "its pause has ended after " + longestPause.toMillis() + " ms";
            answer = trouble(givenUp, why);
            resume();
            say.accept("switchover " + givenUp + " has not brought a primary in time: the pool waits no longer");
        }
    }

    private void resume() throws IOException {
        pool.resume();
        pause.ifPresent(held -> say.accept("resumed after " + lasted(held).toMillis() + " ms"));
        pause = Optional.empty();
    }

    /** A switchover does not wait for a pool that cannot be paused. One that has been stays so. */
    private void fail(String why, long asked) {
        if (!why.equals(failure)) {
            say.accept(why);
        }
        failure = why;
        if (asked != 0 && answer.getAnswersSwitchover() != asked) {
            answer = trouble(asked, why);
        }
    }

    /** When the follower ends. */
    void letGo() throws IOException {
        resume();
    }

    /** The step before has failed: the next one should not come at once. */
    boolean isFailing() {
        return !failure.isEmpty();
    }

    private static PoolReport trouble(long switchover, String why) {
        return PoolReport.newBuilder()
                .setAnswersSwitchover(switchover)
                .setTrouble(why)
                .build();
    }

    private Duration lasted(Pause held) {
        return Duration.ofNanos(nanoTime.getAsLong() - held.since());
    }

    private record Pause(long switchover, long since) {}
}
