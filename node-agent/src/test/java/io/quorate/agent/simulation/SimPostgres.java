package io.quorate.agent.simulation;

import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The processes of one PostgreSQL: what it does by itself and towards clients and other servers. What the agent may do to it is in
 * {@link SimServerPort}.
 */
final class SimPostgres {
    final NodeId node;
    final Disk disk = new Disk();

    private final World world;
    private final Dice dice;
    private SimProcess life;
    private ServerProcess process = ServerProcess.DOWN;
    private Optional<Long> postmaster = Optional.empty();
    private boolean admitsClients;
    private boolean isHung;
    private boolean writesHang;
    private boolean isStreamSlow;
    private boolean isReplayPaused;

    // A standby's.
    private Optional<NodeId> upstream = Optional.empty();
    private Optional<Epoch> tag = Optional.empty();
    private Optional<WalStream> stream = Optional.empty();
    private int replayed;

    // A primary's.
    private SyncSet waitsFor = SyncSet.BLOCKED;

    /** What its configuration says; sessions go by it, too, when they have read it. */
    private SyncSet configured = SyncSet.BLOCKED;

    private final Map<NodeId, WalStream> streams = new TreeMap<>();
    private final List<Commit> waiting = new ArrayList<>();

    /** The last write whose session was ended while it waited, until a standby has confirmed it. */
    private Optional<Wal> abandoned = Optional.empty();

    SimPostgres(NodeId node, World world, Dice dice) {
        this.node = node;
        this.world = world;
        this.dice = dice;
        this.life = new SimProcess(world.events());
    }

    // Its processes.

    /** Comes up in recovery behind the fence, without an upstream. */
    void start() {
        life = new SimProcess(world.events());
        process = ServerProcess.IN_RECOVERY;
        postmaster = Optional.of(world.nextNumber());
        disk.shutDownAt = Optional.empty();
        disk.fenceStands = true;
        admitsClients = false;
        isHung = false;
        writesHang = false;
        waitFor(SyncSet.BLOCKED);
        replayed = disk.wal.length();
        disk.flush();
        life.after(dice.millis(100, 300), this::receive);
    }

    /** By somebody who knows nothing of agents. The fence lets it come up in recovery only. */
    void startByHand() {
        if (isRunning() || disk.directory != DataDirectory.PRESENT) {
            return;
        }
        if (disk.isWithoutFence) {
            SyncSet before = configured;
            start();
            disk.fenceStands = false;
            process = ServerProcess.PRIMARY;
            waitFor(before);
            admitsClients = true;
            world.check().becameWritable(this);
        } else if (disk.fenceStands) {
            start();
        }
    }

    /** All processes are killed at once. What a primary has not flushed may still have been in their memory. */
    void kill() {
        life.die();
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

    /** Who waited gets no answer. */
    void endSessions() {
        List<Commit> lost = List.copyOf(waiting);
        waiting.clear();
        lost.forEach(commit -> abandoned = Optional.of(commit.record()));
        // One that it did not wait for may have confirmed it before.
        forgetConfirmed();
        lost.forEach(commit -> commit.end().accept(false));
    }

    /** Asks for an orderly stop. Nobody gets in any more; it ends as soon as it can write what is left. */
    void stop() {
        admitsClients = false;
        life.after(0, this::shutDownIfAble);
    }

    private void shutDownIfAble() {
        if (writesHang) {
            life.after(dice.millis(50, 100), this::shutDownIfAble);
        } else if (isRunning()) {
            shutDown();
        }
    }

    /** A primary's WAL ends in a record that says so. */
    private void shutDown() {
        disk.shutDown(process == ServerProcess.PRIMARY);
        if (process == ServerProcess.PRIMARY) {
            world.others(node).forEach(standby -> standby.receiveLast(this));
        }
        kill();
    }

    /** A primary that stops in order waits until those who stream have all of it. */
    private void receiveLast(SimPostgres primary) {
        boolean isConnected = stream.filter(primary::knows).isPresent();
        if (isConnected && life.isRunning() && world.network().isOpenBothWays(primary.node, node)) {
            disk.wal = primary.disk.wal;
            disk.flush();
        }
    }

    SimProcess life() {
        return life;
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

    /** Whoever asks something of it waits. */
    boolean isStuck() {
        return isHung || writesHang;
    }

    boolean writesHang() {
        return writesHang;
    }

    /** Nobody gets an answer any more. */
    void hang() {
        isHung = true;
        life.stop();
    }

    /** Its disk is frozen, for writing. */
    void hangWrites() {
        writesHang = true;
    }

    void goOn() {
        isHung = false;
        writesHang = false;
        life.goOn();
    }

    // A standby.

    /** It gets a record now and then, however many there are. */
    void streamSlowly(boolean isSlow) {
        isStreamSlow = isSlow;
    }

    void pauseReplay(boolean isPaused) {
        isReplayPaused = isPaused;
    }

    void cut() {
        disconnect();
        upstream = Optional.empty();
        tag = Optional.empty();
        waitFor(SyncSet.BLOCKED);
    }

    private void disconnect() {
        stream.ifPresent(WalStream::close);
        stream = Optional.empty();
    }

    void follow(NodeId primary, Epoch epoch, Optional<Epoch> name) {
        boolean isThere = upstream.equals(Optional.of(primary)) && tag.equals(name) && disk.epoch.equals(epoch);
        if (!isThere) {
            cut();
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

    /** Goes on as long as the process lives: connects, where it can, and gets what the primary has. */
    private void receive() {
        if (process == ServerProcess.IN_RECOVERY) {
            Optional<SimPostgres> primary = upstream.flatMap(world::postgres).filter(this::canStream);
            if (primary.isPresent()) {
                take(primary.get());
            } else if (stream.filter(WalStream::isOverForStandby).isPresent()) {
                disconnect();
            }
            replay();
            long pause = isStreaming() && !isStreamSlow ? dice.usuallyMillis(10, 60) : dice.millis(50, 250);
            life.after(pause, this::receive);
        }
    }

    /** False while nothing gets onto the disk. */
    boolean flush() {
        if (!writesHang) {
            disk.flush();
        }
        return !writesHang;
    }

    /** Whatever is here, unless something holds it up. */
    void replay() {
        replayed = isReplayPaused ? replayed : Math.max(replayed, disk.flushed);
    }

    private boolean canStream(SimPostgres primary) {
        return primary.process == ServerProcess.PRIMARY
                && primary.life.isRunning()
                && world.network().isOpenBothWays(node, primary.node)
                && disk.wal.isBeginningOf(primary.disk.flushedWal())
                && !writesHang
                && (stream.isEmpty() ? primary.accepts(node) : primary.knows(stream.get()));
    }

    /** It sends what it has flushed, and nothing else. */
    private void take(SimPostgres primary) {
        WalStream connected = stream.orElseGet(() -> new WalStream(world, node, tag, primary));
        stream = Optional.of(connected);
        primary.streams.put(node, connected);
        connected.received();
        int most = disk.wal.length() + (isStreamSlow ? dice.between(0, 1) : dice.between(1, 20));
        disk.wal = primary.disk.flushedWal().first(most);
        if (world.parts().isReceiptConfirmed()) {
            connected.confirm(disk.wal.length());
        }
        life.after(dice.usuallyMillis(1, world.machines().slowestFlush()), () -> flushed(connected));
    }

    private void flushed(WalStream connected) {
        if (stream.equals(Optional.of(connected)) && flush()) {
            connected.confirm(disk.flushed);
        }
    }

    // A primary.

    /** A standby's slot has room for one: who connects again waits until the connection before has ended here. */
    private boolean accepts(NodeId standby) {
        forgetSilent();
        return !streams.containsKey(standby);
    }

    boolean knows(WalStream connected) {
        return connected.equals(streams.get(connected.standby()));
    }

    void forget(WalStream ended) {
        boolean unused = streams.remove(ended.standby(), ended);
    }

    private void forgetSilent() {
        streams.values().removeIf(WalStream::isOverForPrimary);
    }

    /** A standby has told how far it is. */
    void hears() {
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

    /** Those that are connected, as far as it knows. */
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

    /** The configuration is changed, and nobody reads it for so long. */
    void waitForLater(SyncSet set, long nanos) {
        configured = set;
        life.after(nanos, () -> {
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

    /** It accepts a write now, if it is reached. */
    boolean takesWrites() {
        return process == ServerProcess.PRIMARY && life.isRunning() && !writesHang;
    }

    /** A client's write, on a connection that it has already. */
    void write(long number, Consumer<Boolean> end) {
        disk.wal = disk.wal.with(number, disk.epoch.number());
        Commit commit = new Commit(disk.wal, end);
        world.check().begun(this, disk.wal);
        waiting.add(commit);
        life.after(dice.usuallyMillis(0.5, 4), this::flushCommits);
    }

    private void flushCommits() {
        if (flush()) {
            acknowledge();
        } else {
            life.after(dice.millis(50, 100), this::flushCommits);
        }
    }

    /** Something that nobody waits for: it stays in memory. */
    void writeLazily() {
        disk.wal = disk.wal.with(0, disk.epoch.number());
    }

    /** Commits whose wait is over are told of; the others go on waiting. */
    private void acknowledge() {
        if (process != ServerProcess.PRIMARY) {
            return;
        }
        List<Commit> done =
                waiting.stream().filter(commit -> isSafe(commit.record())).toList();
        waiting.removeAll(done);
        done.forEach(commit -> {
            world.check().acknowledged(this, commit.record());
            commit.end().accept(true);
        });
    }

    private boolean isSafe(Wal record) {
        long enough = standbys().stream()
                .filter(standby -> world.parts().isEverybodyCounted()
                        || waitsFor.standbys().contains(standby.standby()))
                .filter(standby -> standby.name().equals(Optional.of(disk.epoch)))
                .filter(standby -> standby.flushed().orElse(0) >= record.length())
                .count();
        boolean isEnough =
                enough >= waitsFor.acknowledgements() || world.parts().isNobodyWaitedFor();
        return disk.flushed >= record.length() && isEnough;
    }

    /** Enough standbys are pointed at it, in the name of its epoch, to confirm whatever it writes: only the network may be in the way. */
    boolean couldAcknowledge() {
        long pointed = world.others(node).stream()
                .filter(standby -> waitsFor.standbys().contains(standby.node))
                .filter(standby ->
                        standby.upstream.equals(Optional.of(node)) && standby.tag.equals(Optional.of(disk.epoch)))
                .count();
        return isWritable() && pointed >= waitsFor.acknowledgements();
    }

    /** A client gives up waiting for standbys: its write is there, seen by all, and nobody vouches for it. */
    void cancelOne() {
        if (!waiting.isEmpty() && waiting.get(0).record().length() <= disk.flushed) {
            Commit commit = waiting.remove(0);
            world.check().cancelled(commit.record());
            commit.end().accept(false);
        }
    }

    /** What a reader sees: everything but what waits. */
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
                + (admitsClients ? ", open" : "") + (disk.fenceStands ? "" : ", no fence")
                + (isHung ? ", hung" : "") + (writesHang ? ", writes hang" : "");
    }
}
