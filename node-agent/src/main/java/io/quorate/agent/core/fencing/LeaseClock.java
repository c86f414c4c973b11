package io.quorate.agent.core.fencing;

import io.quorate.agent.os.BootClock;
import io.quorate.consensus.model.Epoch;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Tracks until when this node may accept writes. Only an applied renewal extends the deadline, counted from before the
 * renewal was sent. A renewal with an unknown outcome extends nothing; {@link #bound} and {@link #adopt} explain
 * why they need no such renewal. All calculations use the boot-time clock, so a
 * machine that was suspended sees at the first check that its lease is unsafe.
 *
 * <p>Clock readings are rounded down by up to 10 ms on both sides of a comparison, which the lease margin covers. If
 * the clock cannot be read, the lease is not safe.
 *
 * <p>This class is thread-safe and lock-free, so a stalled thread cannot block another.
 */
public final class LeaseClock {
    private final BootClock clock;
    private final AtomicReference<@Nullable Tenure> current = new AtomicReference<>();
    private final AtomicReference<Epoch> newest = new AtomicReference<>(Epoch.NONE);
    private final List<Runnable> startListeners = new CopyOnWriteArrayList<>();

    public LeaseClock(BootClock clock) {
        this.clock = clock;
    }

    /** Registers a listener that is called after {@link #epoch} has become present. It must not block. */
    void onLeaseStart(Runnable listener) {
        startListeners.add(listener);
    }

    /**
     * Records that a lease was granted in this epoch. The lease allows no writes until its first renewal is applied,
     * and renewals that were sent earlier are ignored. Calling this again for the current epoch has no effect.
     *
     * @throws IllegalArgumentException if the epoch is older than a previous one, which is a bug because epochs only
     *     increase
     */
    public void startEpoch(Epoch epoch) {
        Epoch known = newest.accumulateAndGet(epoch, (a, b) -> a.compareTo(b) >= 0 ? a : b);
        if (epoch.compareTo(known) < 0) {
            throw new IllegalArgumentException(
                    "cannot start epoch " + epoch + ": epoch " + known + " has already started");
        }
        current.updateAndGet(held -> held == null ? new Tenure(epoch) : held.continuedAs(epoch));
        startListeners.forEach(Runnable::run);
    }

    /**
     * Adopts the deadline of a guard that a previous agent of this node left running. Any grant to another node comes
     * after this deadline, so it is valid even before its epoch is known from the Raft log. The next
     * {@link #startEpoch} assigns the epoch.
     */
    public void adopt(Duration guardsDeadline) {
        current.set(new Tenure(new Object(), Epoch.NONE, guardsDeadline));
        startListeners.forEach(Runnable::run);
    }

    /**
     * Records that the lease is lost or is being released. The lease becomes unsafe immediately, and no renewal that
     * was sent earlier can change that. This method does not stop PostgreSQL, and it removes the deadline from
     * {@link DeadlineFence}, so the caller must have fenced the server or must do so next. The guard keeps its own
     * deadline.
     */
    public void end() {
        current.set(null);
    }

    /** Calls {@link #end}, unless a different epoch has started. */
    public void end(Epoch epoch) {
        current.updateAndGet(held -> held != null && held.epoch.equals(epoch) ? null : held);
    }

    /**
     * Records the time at which a renewal is sent. Call this once for each renewal command, before submitting it.
     *
     * @throws UncheckedIOException if the clock cannot be read, in which case the lease cannot be renewed
     */
    public SentAt beginRenewal() {
        // Read the tenure before the clock, so that this renewal does not extend a lease that starts in between.
        Tenure tenure = current.get();
        return new SentAt(tenure == null ? null : tenure.identity, clock.now());
    }

    /**
     * Works like {@link #beginRenewal}, for a renewal that may be valid for less time than the previous one. The
     * deadline is immediately capped at the one that this renewal will give, and renewals that were sent earlier no
     * longer extend it.
     */
    public SentAt beginBoundRenewal(Duration duration, Duration margin) {
        Duration now = clock.now();
        Duration latest = now.plus(duration).minus(margin);
        Tenure bound = current.updateAndGet(held -> held == null ? null : held.boundBy(latest));
        return new SentAt(bound == null ? null : bound.identity, now);
    }

    /**
     * Records that a renewal was applied and the lease is held. The lease is safe until
     * {@code sentAt + duration - margin}, or until the current deadline if that is later. A renewal from an earlier
     * tenure has no effect.
     *
     * @param duration the lease duration that was recorded with this renewal
     * @return the deadline now in effect, for arming the guard; empty if the lease of that tenure is no longer held
     */
    public Optional<Duration> applied(SentAt sentAt, Duration duration, Duration margin) {
        Duration until = sentAt.deadline(duration, margin);
        Tenure now = current.updateAndGet(
                held -> held != null && held.identity.equals(sentAt.tenure()) ? held.extendedTo(until) : held);
        boolean isSameTenure = now != null && now.identity.equals(sentAt.tenure());
        return isSameTenure ? Optional.ofNullable(now.writeUntil) : Optional.empty();
    }

    /**
     * Sets the deadline for the renewal that ends a pause, before that renewal is sent. The lease cannot be taken away
     * until the renewal is applied, and expires as usual afterwards. Its deadline is therefore already valid, whether
     * or not the response arrives.
     */
    public void bound(SentAt sentAt, Duration duration, Duration margin) {
        var _ = applied(sentAt, duration, margin);
    }

    /**
     * Returns true if the renewal belongs to the lease that is currently held, so that applying it would extend the
     * lease.
     */
    public boolean belongsToCurrentLease(SentAt sentAt) {
        Tenure held = current.get();
        return held != null && held.identity.equals(sentAt.tenure());
    }

    /** Returns true if this node may accept writes now. */
    public boolean isSafe() {
        return remaining().isPresent();
    }

    /** Returns true if this node may accept writes now, in the given epoch. */
    public boolean isSafeIn(Epoch epoch) {
        return isSafe() && epoch().equals(Optional.of(epoch));
    }

    /**
     * Returns how much longer this node may accept writes, which is always positive. Returns empty if it may not, or if
     * the clock cannot be read.
     */
    public Optional<Duration> remaining() {
        // Read the deadline before the clock, so that a stall between the two reads counts as elapsed time.
        Optional<Duration> until = deadline();
        if (until.isEmpty()) {
            return Optional.empty();
        }
        try {
            Duration left = until.get().minus(clock.now());
            return left.isNegative() || left.isZero() ? Optional.empty() : Optional.of(left);
        } catch (UncheckedIOException unreadable) {
            return Optional.empty();
        }
    }

    /**
     * Returns the boot time until which this node may accept writes, even if it has passed. Returns empty without a
     * lease, or before its first renewal.
     */
    public Optional<Duration> deadline() {
        Tenure held = current.get();
        return held == null ? Optional.empty() : Optional.ofNullable(held.writeUntil);
    }

    /** Returns the epoch of the lease that is held, whether or not it is safe, or empty without a lease. */
    public Optional<Epoch> epoch() {
        Tenure held = current.get();
        return held == null ? Optional.empty() : Optional.of(held.epoch);
    }

    /**
     * One continuous period of holding a lease. The identity changes whenever the renewals that were already sent must be
     * ignored.
     */
    private static final class Tenure {
        private final Object identity;
        private final Epoch epoch;
        private final @Nullable Duration writeUntil;

        Tenure(Epoch epoch) {
            this(new Object(), epoch, null);
        }

        private Tenure(Object identity, Epoch epoch, @Nullable Duration writeUntil) {
            this.identity = identity;
            this.epoch = epoch;
            this.writeUntil = writeUntil;
        }

        /**
         * Returns the tenure for the given epoch. An adopted deadline carries over to the epoch that is read from the
         * Raft log. Any other new epoch starts without a deadline.
         */
        Tenure continuedAs(Epoch next) {
            if (epoch.equals(next)) {
                return this;
            }
            return epoch.equals(Epoch.NONE) ? new Tenure(new Object(), next, writeUntil) : new Tenure(next);
        }

        Tenure boundBy(Duration latest) {
            Duration until = writeUntil == null || writeUntil.compareTo(latest) < 0 ? writeUntil : latest;
            return new Tenure(new Object(), epoch, until);
        }

        /**
         * Returns the tenure with the later of the two deadlines. An applied renewal never moves the deadline earlier, even if
         * the lease duration has been shortened.
         */
        Tenure extendedTo(Duration until) {
            boolean isLater = writeUntil == null || until.compareTo(writeUntil) > 0;
            return isLater ? new Tenure(identity, epoch, until) : this;
        }
    }
}
