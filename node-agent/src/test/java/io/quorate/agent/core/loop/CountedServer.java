package io.quorate.agent.core.loop;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.consensus.model.Timeline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Records what has happened to a fake server, for tests that count those events. All state is guarded by the
 * {@link FakeServers} lock.
 */
public abstract class CountedServer implements PostgresServer {
    private final FakeServers world;
    private final List<String> terminations = new ArrayList<>();
    private final List<Timeline> promotions = new ArrayList<>();
    private int starts;
    private int reloads;
    private long observations;
    private List<String> uninterruptible = List.of();

    CountedServer(FakeServers world) {
        this.world = world;
    }

    /** Sets the sessions that PostgreSQL cannot interrupt. An empty list clears them. */
    final void setUninterruptibleSessions(List<String> sessions) {
        synchronized (world) {
            uninterruptible = sessions;
        }
    }

    @Override
    public final ActionResult<List<String>> uninterruptibleSessions(Duration deadline) {
        synchronized (world) {
            return ActionResult.done(uninterruptible);
        }
    }

    @Override
    public final List<String> problems() {
        return List.of();
    }

    final void wasObserved() {
        observations++;
    }

    final void wasStarted() {
        starts++;
    }

    final void wasReloaded() {
        reloads++;
    }

    final void wasPromoted(Timeline timeline) {
        promotions.add(timeline);
    }

    final void wasTerminated(String cause) {
        terminations.add(cause);
    }

    final long observations() {
        synchronized (world) {
            return observations;
        }
    }

    final int starts() {
        synchronized (world) {
            return starts;
        }
    }

    /** Returns the number of configuration reloads. */
    final int reloads() {
        synchronized (world) {
            return reloads;
        }
    }

    /** Returns the cause of each termination of the server. */
    final List<String> terminations() {
        synchronized (world) {
            return List.copyOf(terminations);
        }
    }

    /** Returns every timeline to which the server was promoted. */
    final List<Timeline> promotions() {
        synchronized (world) {
            return List.copyOf(promotions);
        }
    }
}
