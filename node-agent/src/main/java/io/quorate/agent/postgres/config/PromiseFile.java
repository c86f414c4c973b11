package io.quorate.agent.postgres.config;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.ReceiverPromise;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stores this node's promise: the epoch below which it no longer accepts WAL from any primary. The promise was reported
 * to other nodes together with a WAL position, and they elected a primary based on it. It therefore survives process
 * and machine restarts, and never decreases.
 */
public final class PromiseFile {
    private static final Pattern FORM = Pattern.compile(
            "nothing before epoch ([0-9]{1,19})(?:, until the lease before has more than ([0-9]{1,18}) renewals)?\\.\n");

    private final Path file;
    private final DurableFiles writer;

    PromiseFile(Path file, DurableFiles writer) {
        this.file = file;
        this.writer = writer;
    }

    /**
     * Raises the promise to the given epoch permanently. A corrupt file may have contained any promise, so the new
     * promise replaces it.
     */
    public void raise(Epoch epoch) throws IOException {
        raise(ReceiverPromise.permanent(epoch));
    }

    /** Raises the promise, which may be a conditional one made on a suspicion. A corrupt file is replaced. */
    public void raise(ReceiverPromise promise) throws IOException {
        StoredPromise stored = read();
        if (stored.isCorrupt() || promise.isStrongerThan(stored.promise())) {
            writer.write(file, "nothing before epoch " + promise + ".\n");
        }
    }

    /** Replaces the file only if it is corrupt. The caller must know that no later epoch was promised. */
    public void replaceIfCorrupt(Epoch epoch) throws IOException {
        if (read().isCorrupt()) {
            raise(epoch);
        }
    }

    /** Fails the operation if streaming from the given upstream would break the promise. */
    public void requireAllowed(Upstream upstream) throws IOException, OperationFailed {
        StoredPromise stored = read();
        if (stored.isCorrupt()) {
            throw new OperationFailed("cannot stream from node " + upstream.node() + ": this node's promise file "
                    + file + " is corrupt, and blocks every epoch until the agent next stops the WAL receiver");
        }
        if (!stored.promise().allows(upstream)) {
            throw new OperationFailed("cannot stream from node " + upstream.node() + " as primary of epoch "
                    + upstream.epoch() + ": this node has promised not to accept WAL from a primary before epoch "
                    + stored.promise());
        }
    }

    private StoredPromise read() throws IOException {
        byte[] bytes;
        try {
            bytes = Files.readAllBytes(file);
        } catch (NoSuchFileException noPromiseYet) {
            return new StoredPromise(Optional.of(ReceiverPromise.permanent(Epoch.NONE)));
        }
        Matcher matcher = FORM.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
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
