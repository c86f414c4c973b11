package io.quorate.agent.loop;

import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.PostgresServer;
import io.quorate.consensus.model.Timeline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** What a fake server has been through, for tests that count it. Guarded by the {@link FakeServers}. */
public abstract class CountedServer implements PostgresServer {
    private final FakeServers world;
    private final List<String> ends = new ArrayList<>();
    private final List<Timeline> promotions = new ArrayList<>();
    private int starts;
    private int reloads;
    private long looks;
    private List<String> unending = List.of();

    CountedServer(FakeServers world) {
        this.world = world;
    }

    /** Somebody is in it whom PostgreSQL cannot interrupt; empty: nobody any more. */
    final void occupyBy(List<String> sessions) {
        synchronized (world) {
            unending = sessions;
        }
    }

    @Override
    public final ActionResult<List<String>> unendingSessions(Duration deadline) {
        synchronized (world) {
            return ActionResult.done(unending);
        }
    }

    @Override
    public final List<String> problems() {
        return List.of();
    }

    final void wasLookedAt() {
        looks++;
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

    final void wasEnded(String whom) {
        ends.add(whom);
    }

    final long looks() {
        synchronized (world) {
            return looks;
        }
    }

    final int starts() {
        synchronized (world) {
            return starts;
        }
    }

    /** How often it has read its configuration again. */
    final int reloads() {
        synchronized (world) {
            return reloads;
        }
    }

    /** Who ended it, each time. */
    final List<String> ends() {
        synchronized (world) {
            return List.copyOf(ends);
        }
    }

    /** Every timeline that it was promoted to. */
    final List<Timeline> promotions() {
        synchronized (world) {
            return List.copyOf(promotions);
        }
    }
}
