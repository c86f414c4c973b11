package io.quorate.agent.postgres.config;

import io.quorate.agent.core.server.ReceiverPromise;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.Checksums;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.datadir.LatestClusterState;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores this node's promise: the epoch below which it no longer accepts WAL from any primary. The promise was reported
 * to other nodes together with a WAL position, and they elected a primary based on it. It therefore survives process
 * and machine restarts, and decreases only if the Raft log has forgotten that election. If the file is corrupt or
 * lost, the promise is unknown, and forbids every epoch.
 */
public final class PromiseFile {
    private static final Logger LOG = LoggerFactory.getLogger(PromiseFile.class);
    private static final Pattern FORM = Pattern.compile(
            "nothing before epoch ([0-9]{1,19})(?:, until the lease before has more than ([0-9]{1,18}) renewals)?\\.\n");

    private final Path file;
    private final DurableFiles writer;
    private final NodeId self;
    private final LatestClusterState cluster;

    /** The lease at the time when an unknown or forgotten promise first kept this node from streaming. */
    private Optional<Lease> blockedAt = Optional.empty();

    PromiseFile(Path file, DurableFiles writer, NodeId self, LatestClusterState cluster) {
        this.file = file;
        this.writer = writer;
        this.self = self;
        this.cluster = cluster;
    }

    /** Raises the promise to the given epoch permanently. */
    public void raise(Epoch epoch) throws IOException {
        raise(ReceiverPromise.permanent(epoch));
    }

    /**
     * Raises the promise, which may be a conditional one made on a suspicion. An unknown promise is replaced only by one
     * for an epoch that has not been granted yet. Otherwise it stays unknown, which forbids more than the new one would.
     */
    public synchronized void raise(ReceiverPromise promise) throws IOException {
        StoredPromise stored = read();
        Epoch granted = cluster.get().map(ClusterState::lastEpoch).orElse(Epoch.NONE);
        if (stored.isCorrupt() ? promise.epoch().compareTo(granted) > 0 : promise.isStrongerThan(stored.promise())) {
            write(promise);
        }
    }

    /** Replaces the file only if it is corrupt. The caller must know that no election relies on a later promise. */
    public synchronized void replaceIfCorrupt(Epoch epoch) throws IOException {
        if (read().isCorrupt()) {
            write(ReceiverPromise.permanent(epoch));
            LOG.atWarn().addKeyValue("epoch", epoch).log("replaced the corrupt or missing promise file {}", file);
        }
    }

    private void write(ReceiverPromise promise) throws IOException {
        writer.write(file, "nothing before epoch " + promise + ".\n");
        blockedAt = Optional.empty();
    }

    /**
     * Returns true if this node may stream in the epoch whatever it has promised, because it has left the synchronous
     * standbys. With strict durability it may be unable to leave them, so a further renewal suffices there: the lease
     * had not ended when the promise was lost, and the renewal voids every promise from a suspicion.
     */
    private boolean mayForget(ClusterState state, Epoch epoch) {
        Optional<Lease> lease = state.lease().filter(held -> held.epoch().equals(epoch) && !held.isSuspected());
        if (lease.isEmpty()) {
            return state.isFollowing();
        }
        boolean isRenewed = isRenewedSinceBlocked(lease.get());
        boolean isSynchronous =
                state.sync().filter(sync -> sync.members().containsKey(self)).isPresent();
        boolean isQuorumDurability = state.activeSettings().durability() == Durability.QUORUM;
        return !isSynchronous || (!isQuorumDurability && isRenewed);
    }

    private boolean isRenewedSinceBlocked(Lease lease) {
        Lease first = blockedAt
                .filter(earlier -> earlier.epoch().equals(lease.epoch()))
                .orElse(lease);
        blockedAt = Optional.of(first);
        return lease.renewals() > first.renewals();
    }

    /**
     * Returns true if a lease whose end this node has seen is being renewed. The Raft log has then gone back, so no election
     * relies on the promise, which would keep this node from streaming for the rest of the epoch.
     */
    private boolean isForgotten(ReceiverPromise promise, Epoch epoch) {
        return promise.followsEndOf(epoch)
                && cluster.get()
                        .flatMap(ClusterState::lease)
                        .filter(lease ->
                                lease.epoch().equals(epoch) && !lease.isSuspected() && isRenewedSinceBlocked(lease))
                        .isPresent();
    }

    /** Fails the operation if streaming from the given upstream would or could break the promise. */
    public synchronized void requireAllowed(Upstream upstream) throws IOException, OperationFailed {
        StoredPromise stored = read();
        if (stored.isCorrupt()) {
            Optional<ClusterState> state = cluster.get();
            if (state.isEmpty() || !mayForget(state.get(), upstream.epoch())) {
                throw new OperationNotStarted("cannot stream from node " + upstream.node()
                        + ": this node's promise file "
                        + file + " is corrupt or missing; the agent replaces it when the node has left the synchronous"
                        + " standbys, or in the next election");
            }
            replaceIfCorrupt(upstream.epoch());
            return;
        }
        if (isForgotten(stored.promise(), upstream.epoch())) {
            write(ReceiverPromise.permanent(upstream.epoch()));
            LOG.atWarn()
                    .addKeyValue("epoch", stored.promise().epoch())
                    .log("withdrew the promise for an election that the Raft log no longer contains");
        } else if (!stored.promise().allows(upstream)) {
            throw new OperationFailed("cannot stream from node " + upstream.node() + " as primary of epoch "
                    + upstream.epoch() + ": this node has promised not to accept WAL from a primary before epoch "
                    + stored.promise());
        }
    }

    private StoredPromise read() throws IOException {
        String text;
        try {
            text = StateFile.text(file, StandardCharsets.ISO_8859_1).orElse("");
        } catch (NoSuchFileException missing) {
            return new StoredPromise(
                    Checksums.hasExisted(file) ? Optional.empty() : Optional.of(ReceiverPromise.permanent(Epoch.NONE)));
        }
        Matcher matcher = FORM.matcher(text);
        if (!matcher.matches()) {
            return new StoredPromise(Optional.empty());
        }
        Optional<Long> renewals = Optional.ofNullable(matcher.group(2)).map(Long::valueOf);
        return new StoredPromise(epoch(matcher.group(1)).map(epoch -> new ReceiverPromise(epoch, renewals)));
    }

    private static Optional<Epoch> epoch(String digits) {
        try {
            return Optional.of(new Epoch(Long.parseLong(digits)));
        } catch (NumberFormatException beyondAnyEpoch) {
            return Optional.empty();
        }
    }

    /**
     * The content of the promise file.
     *
     * @param known the promise, or empty if the file is corrupt
     */
    private record StoredPromise(Optional<ReceiverPromise> known) {
        boolean isCorrupt() {
            return known.isEmpty();
        }

        ReceiverPromise promise() {
            return known.orElseThrow();
        }
    }
}
