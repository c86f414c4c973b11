package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Simulates the processes of one PostgreSQL server: its background activity and its interaction with clients and other
 * servers. The operations that the agent performs on it are in {@link SimServerPort}.
 */
final class SimPostgres {
    final NodeId node;
    final Disk disk = new Disk();
    final SimSlots slots = new SimSlots();

    private final World world;
    private final Dice dice;
    private SimProcess simProcess;
    private ServerProcess process = ServerProcess.DOWN;
    private Optional<Long> postmaster = Optional.empty();
    final SimFitness fitness = new SimFitness();
    private boolean admitsClients;
    private boolean isHung;
    private boolean writesHang;
    private boolean isStreamSlow;
    private boolean isReceiverFrozen;
    private boolean isReplayPaused;

    // State of a standby.
    private Optional<NodeId> upstream = Optional.empty();
    private Optional<Epoch> tag = Optional.empty();
    private Optional<WalStream> stream = Optional.empty();
    private int replayed;
    private Optional<WalPosition> demotedAt = Optional.empty();

    // State of a primary.
    private SyncSet waitsFor = SyncSet.BLOCKED;

    /** The synchronous standbys in the configuration. Sessions use them once they have reloaded the configuration. */
    private SyncSet configured = SyncSet.BLOCKED;

    private final Map<NodeId, WalStream> streams = new TreeMap<>();
    private final List<Commit> waiting = new ArrayList<>();

    /**
     * The last write whose session was terminated while it waited for standbys. It is cleared once a standby confirms
     * it.
     */
    private Optional<Wal> abandoned = Optional.empty();

    SimPostgres(NodeId node, World world, Dice dice) {
        this.node = node;
        this.world = world;
        this.dice = dice;
        this.simProcess = new SimProcess(world.events());
    }

    // Process control.

    /** Starts the server fenced, in recovery and without an upstream. */
    void start() {
        createHeldProcess();
        enterRecovery();
    }

    /** Creates the postmaster's process, which the guards find but which does nothing yet. */
    void createHeldProcess() {
        simProcess = new SimProcess(world.events());
        process = ServerProcess.STARTING;
        postmaster = Optional.of(world.nextNumber());
        admitsClients = false;
        isHung = false;
        writesHang = false;
        resetWaits();
    }

    /** Lets the held process start PostgreSQL, which skips recovery if it finds no fence. */
    void continueHeldProcess(DiskSnapshot data) {
        simProcess.after(dice.usuallyMillis(20, 150), () -> {
            if (!disk.isWithoutFence) {
                enterRecovery();
                return;
            }
            if (disk.mayHaveHalfWrittenTables) {
                throw new Violation("a server skips recovery with half-written unlogged tables: " + this);
            }
            disk.mayHaveHalfWrittenTables = disk.hasUnloggedTables;
            disk.wal = data.wal();
            disk.flush();
            disk.shutDownAt = Optional.empty();
            disk.revertedTo = Optional.empty();
            process = ServerProcess.PRIMARY;
            world.check().timelineContinued(this);
            world.check().becameWritable(this);
        });
    }

    private void enterRecovery() {
        process = ServerProcess.IN_RECOVERY;
        disk.shutDownAt = Optional.empty();
        disk.revertedTo = Optional.empty();
        disk.unloggedRows = 0;
        disk.mayHaveHalfWrittenTables = false;
        disk.isFenced = true;
        replayed = disk.wal.length();
        disk.flush();
        simProcess.after(dice.millis(100, 300), this::receive);
    }

    /**
     * Starts the server manually, bypassing the agent. If the fence is in place, the server can only start in recovery.
     */
    void startByHand() {
        if (!disk.isStartLocked) {
            continueStartByHand();
        }
    }

    /** Continues a start by hand that found no start lock in the configuration. */
    void continueStartByHand() {
        if (isRunning() || disk.directory != DataDirectory.PRESENT) {
            return;
        }
        if (disk.isWithoutFence) {
            SyncSet before = configured;
            start();
            disk.isFenced = false;
            process = ServerProcess.PRIMARY;
            waitFor(before);
            admitsClients = true;
        } else if (disk.isFenced) {
            start();
        }
        world.check().startedByHand(this);
    }

    /**
     * Kills all processes at once. A primary may lose any WAL that it has not flushed, because that may have been only
     * in memory.
     */
    void kill() {
        simProcess.die();
        disconnect();
        upstream = Optional.empty();
        tag = Optional.empty();
        if (process == ServerProcess.PRIMARY) {
            disk.wal = disk.wal.first(dice.between(disk.flushed, disk.wal.length()));
        }
        process = ServerProcess.DOWN;
        postmaster = Optional.empty();
        admitsClients = false;
        streams.clear();
        endSessions();
        abandoned = Optional.empty();
    }

    /** Terminates the sessions that are waiting for a commit. Their clients get no result. */
    void endSessions() {
        List<Commit> lost = List.copyOf(waiting);
        waiting.clear();
        lost.forEach(commit -> abandoned = Optional.of(commit.record()));
        // An asynchronous standby may already have confirmed the write.
        forgetConfirmed();
        lost.forEach(commit -> commit.onCompletion().accept(false));
    }

    /**
     * Requests a clean shutdown. The server refuses new connections and exits as soon as it can write its remaining
     * data.
     */
    void stop() {
        admitsClients = false;
        simProcess.after(0, this::shutDownIfAble);
    }

    private void shutDownIfAble() {
        if (writesHang) {
            simProcess.after(dice.millis(50, 100), this::shutDownIfAble);
        } else if (isRunning()) {
            shutDown();
        }
    }

    /** Shuts down cleanly. A primary ends its WAL with a shutdown record. */
    private void shutDown() {
        disk.shutDown(process == ServerProcess.PRIMARY);
        if (process == ServerProcess.PRIMARY) {
            world.others(node).forEach(standby -> standby.receiveLast(this));
            world.remote().forEach(standby -> standby.receiveLast(this));
            world.check().restartStepCompleted(Moment.SHUTDOWN);
        }
        kill();
    }

    /**
     * Receives the remaining WAL from a primary. In a clean shutdown, the primary waits until its streaming standbys
     * have all WAL.
     */
    private void receiveLast(SimPostgres primary) {
        boolean isConnected = stream.filter(primary::knows).isPresent();
        if (isConnected && simProcess.isRunning() && world.network().reachesPort(node, primary.node, true)) {
            disk.wal = primary.disk.wal;
            disk.flush();
        }
    }

    SimProcess simProcess() {
        return simProcess;
    }

    Optional<Long> postmaster() {
        return postmaster;
    }

    ServerProcess process() {
        return process;
    }

    boolean isRunning() {
        return process != ServerProcess.DOWN;
    }

    boolean isWritable() {
        return process == ServerProcess.PRIMARY;
    }

    boolean isHung() {
        return isHung;
    }

    /** Returns true if requests to the server block. */
    boolean isStuck() {
        return isHung || writesHang;
    }

    boolean writesHang() {
        return writesHang;
    }

    /** Makes the server stop responding. */
    void hang() {
        isHung = true;
        simProcess.stop();
    }

    /** Makes writes to the server's disk block. */
    void hangWrites() {
        writesHang = true;
    }

    void resume() {
        isHung = false;
        writesHang = false;
        simProcess.continueRunning();
    }

    // Standby behavior.

    /** Makes the standby receive only an occasional record, however much WAL is pending. */
    void streamSlowly(boolean isSlow) {
        isStreamSlow = isSlow;
    }

    /** Makes the WAL receiver stop reading, although it stays connected. */
    void freezeReceiver() {
        isReceiverFrozen = true;
    }

    void pauseReplay(boolean isPaused) {
        isReplayPaused = isPaused;
    }

    void stopReceiver() {
        disconnect();
        upstream = Optional.empty();
        tag = Optional.empty();
        resetWaits();
    }

    private void disconnect() {
        stream.ifPresent(WalStream::close);
        stream = Optional.empty();
    }

    /** Returns the setting {@code quorate.demotion}, which is written and removed together with the upstream. */
    Optional<WalPosition> demotedAt() {
        return upstream.flatMap(any -> demotedAt);
    }

    void follow(NodeId primary, Epoch epoch, Optional<Epoch> name) {
        demotedAt = world.host(node).raft().applied().state().standby().flatMap(StandbyCluster::demotedAt);
        boolean isAlreadyFollowing =
                upstream.equals(Optional.of(primary)) && tag.equals(name) && disk.epoch.equals(epoch);
        if (!isAlreadyFollowing) {
            stopReceiver();
            slots.drop();
            upstream = Optional.of(primary);
            tag = name;
            disk.epoch = epoch;
        }
    }

    Optional<NodeId> upstream() {
        return upstream;
    }

    boolean isStreaming() {
        return stream.isPresent();
    }

    int replayed() {
        return replayed;
    }

    boolean hasReplayedAll() {
        return replayed >= disk.flushed;
    }

    /** Connects to the upstream if possible and receives its WAL. Repeats for as long as the process runs. */
    private void receive() {
        if (process == ServerProcess.IN_RECOVERY && !isReceiverFrozen) {
            Optional<SimPostgres> primary = upstream.flatMap(world::postgres).filter(this::canStream);
            if (primary.isPresent()) {
                receiveFrom(primary.get());
            } else if (stream.filter(WalStream::isOverForStandby).isPresent()) {
                disconnect();
            }
            replay();
            long pause = isStreaming() && !isStreamSlow ? dice.usuallyMillis(10, 60) : dice.millis(50, 250);
            simProcess.after(pause, this::receive);
        }
    }

    /** Flushes the WAL. Returns false while disk writes hang. */
    boolean flush() {
        if (!writesHang) {
            disk.flush();
        }
        return !writesHang;
    }

    /** Replays all flushed WAL, unless replay is paused. */
    void replay() {
        replayed = isReplayPaused ? replayed : Math.max(replayed, disk.flushed);
    }

    /** Replays all flushed WAL for a promotion, which terminates the sessions that slow down replay. */
    void finishReplay() {
        replayed = Math.max(replayed, disk.flushed);
    }

    /** Returns true if this server would respond to a query from the other node, and has the same database system. */
    boolean respondsTo(SimPostgres other) {
        return (process == ServerProcess.IN_RECOVERY || process == ServerProcess.PRIMARY)
                && simProcess.isRunning()
                && world.network().isOpenBothWays(node, other.node)
                && disk.systemIdentifier.equals(other.disk.systemIdentifier);
    }

    private boolean canStream(SimPostgres primary) {
        boolean isCascading = primary.process == ServerProcess.IN_RECOVERY
                && (world.isRemote(primary.node)
                        || world.layout().placementOf(node).upstream().equals(upstream));
        return (primary.process == ServerProcess.PRIMARY || isCascading)
                && primary.simProcess.isRunning()
                && world.network().reachesPort(node, primary.node, stream.isPresent())
                && disk.wal.isPrefixOf(primary.disk.flushedWal())
                && !writesHang
                && (stream.isEmpty() ? primary.accepts(node) : primary.knows(stream.get()));
    }

    /** Receives WAL from the primary, which sends only WAL that it has flushed. */
    private void receiveFrom(SimPostgres primary) {
        WalStream connected = stream.orElseGet(() -> new WalStream(world, node, tag, primary));
        stream = Optional.of(connected);
        primary.streams.put(node, connected);
        connected.received();
        int maxLength = disk.wal.length() + (isStreamSlow ? dice.between(0, 1) : dice.between(1, 20));
        if (world.network().portFilter(node, primary.node) != Network.PortFilter.LARGE_PACKETS) {
            disk.wal = primary.disk.flushedWal().first(maxLength);
        }
        if (world.parts().isReceiptConfirmed()) {
            connected.confirm(disk.wal.length());
        }
        simProcess.after(dice.usuallyMillis(1, world.machines().slowestFlush()), () -> flushed(connected));
    }

    private void flushed(WalStream connected) {
        if (stream.equals(Optional.of(connected)) && flush()) {
            connected.confirm(disk.flushed);
        }
    }

    // Primary behavior.

    /**
     * Returns true if the standby can connect. A replication slot allows one connection, so a reconnecting standby must
     * wait until the primary has closed the previous one.
     */
    private boolean accepts(NodeId standby) {
        forgetSilent();
        return !streams.containsKey(standby);
    }

    boolean knows(WalStream connected) {
        return connected.equals(streams.get(connected.standby()));
    }

    void forget(WalStream ended) {
        var _ = streams.remove(ended.standby(), ended);
    }

    private void forgetSilent() {
        streams.values().removeIf(WalStream::isOverForPrimary);
    }

    /** Handles a standby's report of its flush position. */
    void onStandbyReply() {
        forgetConfirmed();
        acknowledge();
    }

    private void forgetConfirmed() {
        abandoned = abandoned.filter(write ->
                streams.values().stream().noneMatch(standby -> standby.flushed().orElse(0) >= write.length()));
    }

    Optional<Wal> abandoned() {
        return abandoned;
    }

    /** Returns the standbys that the primary considers connected. */
    List<WalStream> standbys() {
        forgetSilent();
        return List.copyOf(streams.values());
    }

    SyncSet waitsFor() {
        return waitsFor;
    }

    SyncSet configured() {
        return configured;
    }

    void waitFor(SyncSet set) {
        configured = set;
        waitsFor = set;
        acknowledge();
    }

    /** Blocks commits and empties {@code synchronized_standby_slots}, as on every server that is not a primary. */
    void resetWaits() {
        waitFor(SyncSet.BLOCKED);
        slots.list(Set.of());
    }

    /** Sets {@code synchronized_standby_slots} for the given synchronous standbys. */
    void listSlotsFor(SyncSet set) {
        Set<NodeId> others =
                world.others(node).stream().map(other -> other.node).collect(Collectors.toSet());
        slots.list(world.parts().synchronizedSlots(this, set, others));
    }

    /** Changes the configured synchronous standbys. Sessions pick up the change only after the given delay. */
    void waitForLater(SyncSet set, long nanos) {
        configured = set;
        simProcess.after(nanos, () -> {
            if (process == ServerProcess.PRIMARY && configured.equals(set)) {
                waitFor(set);
            }
        });
    }

    void promoted(Timeline timeline) {
        disconnect();
        process = ServerProcess.PRIMARY;
        upstream = Optional.empty();
        tag = Optional.empty();
        disk.mayHaveHalfWrittenTables = disk.hasUnloggedTables;
        disk.wal = disk.wal.promotedTo(timeline, disk.epoch.number());
        disk.flush();
        replayed = disk.wal.length();
    }

    boolean admitsClients() {
        return admitsClients;
    }

    void admitClients() {
        admitsClients = true;
        world.check().admitted(this);
    }

    void refuseClients() {
        admitsClients = false;
    }

    /** Returns true if the server would accept a write from a client that can reach it. */
    boolean takesWrites() {
        return process == ServerProcess.PRIMARY && simProcess.isRunning() && !writesHang;
    }

    /** Performs a client's write on an existing connection. */
    void write(long number, Consumer<Boolean> end) {
        disk.wal = disk.wal.with(number, disk.epoch.number());
        Commit commit = new Commit(disk.wal, end);
        world.check().writeStarted(this, disk.wal);
        waiting.add(commit);
        simProcess.after(dice.usuallyMillis(0.5, 4), this::flushCommits);
    }

    private void flushCommits() {
        if (flush()) {
            acknowledge();
        } else {
            simProcess.after(dice.millis(50, 100), this::flushCommits);
        }
    }

    /** Writes a WAL record that no session waits for, so it is not flushed. */
    void writeLazily() {
        disk.wal = disk.wal.with(0, disk.epoch.number());
    }

    /** Acknowledges the commits that have been confirmed. The other commits keep waiting. */
    private void acknowledge() {
        if (process != ServerProcess.PRIMARY) {
            return;
        }
        List<Commit> done =
                waiting.stream().filter(commit -> isSafe(commit.record())).toList();
        waiting.removeAll(done);
        done.forEach(commit -> {
            world.check().acknowledged(this, commit.record());
            commit.onCompletion().accept(true);
        });
    }

    private boolean isSafe(Wal record) {
        long enough = standbys().stream()
                .filter(standby ->
                        world.parts().countsAllStandbys() || waitsFor.standbys().contains(standby.standby()))
                .filter(standby -> standby.name().equals(Optional.of(disk.epoch)))
                .filter(standby -> standby.flushed().orElse(0) >= record.length())
                .count();
        boolean isEnough =
                enough >= waitsFor.acknowledgements() || world.parts().skipsSynchronousWait();
        return disk.flushed >= record.length() && isEnough;
    }

    /**
     * Returns true if enough standbys are configured to follow this primary in its epoch to confirm any write, so that
     * only the network can prevent an acknowledgement.
     */
    boolean couldAcknowledge() {
        long followers = world.others(node).stream()
                .filter(standby -> waitsFor.standbys().contains(standby.node))
                .filter(standby ->
                        standby.upstream.equals(Optional.of(node)) && standby.tag.equals(Optional.of(disk.epoch)))
                .count();
        return isWritable() && followers >= waitsFor.acknowledgements();
    }

    /**
     * Cancels one client's wait for the standbys. The write becomes visible to all sessions but is not guaranteed to be
     * durable.
     */
    void cancelOne() {
        if (!waiting.isEmpty() && waiting.get(0).record().length() <= disk.flushed) {
            Commit commit = waiting.remove(0);
            world.check().cancelled(commit.record());
            commit.onCompletion().accept(false);
        }
    }

    /** Returns the WAL that is visible to readers, which is everything before the first waiting commit. */
    Wal visible() {
        return waiting.isEmpty()
                ? disk.wal
                : disk.wal.first(waiting.get(0).record().length() - 1);
    }

    @Override
    public String toString() {
        return node + ": " + disk.directory + " " + process
                + postmaster.map(pid -> " " + pid).orElse("")
                + " at " + disk.wal + " epoch " + disk.epoch + " promised " + disk.promise
                + upstream.map(from -> ", upstream " + from + (isStreaming() ? ", streams" : ""))
                        .orElse("")
                + (process == ServerProcess.PRIMARY ? ", waits for " + waitsFor + ", heard " + streams.values() : "")
                + (admitsClients ? ", open" : "") + (disk.isFenced ? "" : ", no fence")
                + (disk.isStartLocked ? ", start lock" : "")
                + (isHung ? ", hung" : "") + (writesHang ? ", writes hang" : "");
    }
}
