package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.simulation.OperationNotes.Note;
import io.quorate.agent.simulation.OperationNotes.Operation;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Observes the simulation after every event and traces the changes that are relevant to the reader of a scenario. */
final class WorldObserver {
    private final World world;
    private final ScenarioTrace trace;
    private final OperationNotes notes;
    private final Map<NodeId, HostObservation> seen = new HashMap<>();
    private Optional<NodeId> leader = Optional.empty();
    private ClusterState state;

    /**
     * The observed state of a host.
     *
     * @param guardKills the number of times that a guard has killed the server
     */
    private record HostObservation(
            ServerProcess process,
            Optional<NodeId> upstream,
            boolean isStreaming,
            SyncSet waitsFor,
            boolean isOpen,
            boolean isStartLocked,
            int guardKills,
            Optional<SimAgent> agent) {
        static HostObservation of(Host host) {
            SimPostgres server = host.postgres();
            return new HostObservation(
                    server.process(),
                    server.upstream(),
                    server.isStreaming(),
                    server.waitsFor(),
                    server.admitsClients() && server.isWritable(),
                    server.disk.isStartLocked,
                    host.guard().terminations(),
                    host.agent());
        }

        boolean isPrimary() {
            return process == ServerProcess.PRIMARY;
        }

        boolean isDown() {
            return process == ServerProcess.DOWN;
        }
    }

    WorldObserver(World world, ScenarioTrace trace, OperationNotes notes) {
        this.world = world;
        this.trace = trace;
        this.notes = notes;
        this.state = world.newest();
    }

    /** Records the current state as the baseline. Only later changes are traced. */
    void begin() {
        notes.drain();
        notes.clearFinished();
        leader = world.raft().leader();
        world.hosts().forEach(host -> seen.put(host.id(), HostObservation.of(host)));
    }

    /** Traces an applied command immediately, so that it appears before its effects. */
    void committed(ClusterCommand command) {
        ClusterState before = state;
        state = world.newest();
        CommandDescription.of(before, state, command).ifPresent(text -> trace.add("log", text));
    }

    /** Traces the changes caused by the last event. */
    void observe() {
        notes.drain().forEach(this::report);
        world.hosts().forEach(this::compare);
        notes.clearFinished();
        if (world.raft().leader().isPresent() && !world.raft().leader().equals(leader)) {
            leader = world.raft().leader();
            trace.add("log", leader.get() + " becomes the Raft leader; its agent is now the coordinator");
        }
    }

    private void report(Note note) {
        String from = note.from().map(NodeId::name).orElse("");
        String what = switch (note.operation()) {
            case INITIALISE -> "the initialization of a new database system";
            case CLONE -> "the clone of " + from;
            case REWIND -> "the rewind to " + from + "'s history";
            case PROMOTE, START_AS_PRIMARY, STOP, END, FAULT -> note.operation().toString();
        };
        if (note.isDone().isEmpty()) {
            String marked =
                    " starts; until it finishes, the data directory is marked as incomplete and PostgreSQL is not started";
            trace.add(note.node().name(), what + marked + describeDiscarded(note));
        } else {
            trace.add(note.node().name(), what + (note.isDone().get() ? " is complete" : " has failed"));
        }
    }

    /** Describes the writes that a rewind discards. */
    private String describeDiscarded(Note note) {
        if (note.operation() != Operation.REWIND) {
            return "";
        }
        Wal own = world.host(note.node()).postgres().disk.wal;
        Wal shared = own.sharedWith(world.postgres(note.from().orElseThrow()).orElseThrow().disk.wal);
        long writes =
                own.beyond(shared).stream().filter(each -> each.write() != 0).count();
        return "; it discards " + writes + (writes == 1 ? " write" : " writes") + " that only " + note.node() + " has";
    }

    private void compare(Host host) {
        HostObservation before = seen.get(host.id());
        HostObservation now = HostObservation.of(host);
        if (before == null || before.equals(now)) {
            return;
        }
        seen.put(host.id(), now);
        if (now.agent().filter(agent -> !agent.process().isStopped()).isPresent()
                && before.agent().isEmpty()) {
            report(host, "the agent starts");
        }
        if (now.process() != before.process()) {
            reportProcess(host, before, now);
        } else {
            reportStream(host, before, now);
        }
        if (now.isPrimary() && before.isPrimary() && !now.waitsFor().equals(before.waitsFor())) {
            report(host, "PostgreSQL: " + describeSync(now.waitsFor()));
        }
        if (now.isStartLocked() != before.isStartLocked()) {
            report(
                    host,
                    now.isStartLocked()
                            ? "the start lock is set: every start by hand fails"
                            : "the fence is in place, and the start lock is removed");
        }
        if (now.isOpen() && !before.isOpen()) {
            report(host, "PostgreSQL accepts client connections");
        }
    }

    private void reportProcess(Host host, HostObservation before, HostObservation now) {
        switch (now.process()) {
            case IN_RECOVERY -> report(host, "PostgreSQL starts read-only, with the fence in place");
            case PRIMARY ->
                report(
                        host,
                        (before.process() == ServerProcess.STARTING
                                        ? "PostgreSQL has started without recovery"
                                        : "PostgreSQL is promoted")
                                + ": it is writable on timeline "
                                + host.postgres().disk.wal.timeline() + " but does not accept clients yet; "
                                + describeSync(now.waitsFor()));
            case STARTING ->
                report(host, "the agent creates the process of PostgreSQL, which waits for the check of the lease");
            case DOWN -> reportStop(host, before, now);
            default -> report(host, "PostgreSQL is " + now.process());
        }
    }

    private void reportStop(Host host, HostObservation before, HostObservation now) {
        if (now.guardKills() > before.guardKills()) {
            report(host, "a guard kills PostgreSQL");
            return;
        }
        Optional<Operation> cause = notes.inProgress(host.id());
        if (cause.isEmpty()) {
            report(host, "the agent kills PostgreSQL because the lease deadline has passed");
        } else {
            switch (cause.get()) {
                case STOP -> report(host, "PostgreSQL has shut down cleanly");
                case END -> report(host, "the agent kills PostgreSQL");
                case PROMOTE -> report(host, "the promotion has failed, and PostgreSQL is killed");
                case START_AS_PRIMARY ->
                    report(host, "the start without recovery has failed, and PostgreSQL is killed");
                case CLONE, REWIND, INITIALISE, FAULT -> {}
            }
        }
    }

    private void reportStream(Host host, HostObservation before, HostObservation now) {
        if (now.isDown() || now.isPrimary()) {
            return;
        }
        if (now.isStreaming() && (!before.isStreaming() || !now.upstream().equals(before.upstream()))) {
            report(
                    host,
                    "PostgreSQL streams from "
                            + now.upstream().map(NodeId::name).orElse("?"));
        } else if (now.upstream().isEmpty() && before.upstream().isPresent()) {
            report(host, "PostgreSQL no longer receives WAL");
        } else if (before.isStreaming() && !now.isStreaming()) {
            report(
                    host,
                    "PostgreSQL has lost its replication connection to "
                            + before.upstream().map(NodeId::name).orElse("?"));
        }
    }

    private static String describeSync(SyncSet set) {
        if (!set.canAcknowledge()) {
            return "no write is acknowledged";
        }
        return set.isAsynchronous()
                ? "writes do not wait for a standby"
                : "each write waits for " + set.acknowledgements() + " of " + CommandDescription.names(set.standbys());
    }

    private void report(Host host, String what) {
        trace.add(host.id().name(), what);
    }
}
