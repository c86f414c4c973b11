package io.quorate.agent.network.transport;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.SmallFiles;
import io.quorate.consensus.model.AccessState;
import io.quorate.consensus.model.ClientCertificate;
import io.quorate.consensus.model.Revocation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the revocations that this agent enforces, and the client certificates that it has seen. This class is thread-safe.
 *
 * <p>The revocations are also stored in a file. A restarted agent serves calls before it has replayed the Raft log, and
 * must not accept a revoked certificate in the meantime. A revocation is never undone, so entries are only added.
 */
public final class ClientAccess {
    private static final Logger LOG = LoggerFactory.getLogger(ClientAccess.class);

    private static final String FILE = "revocations";
    private static final Pattern LINE = Pattern.compile("(\\S+) ([0-9]{1,18}) ?([0-9A-F]*)");

    private final Optional<Path> file;
    private final Set<Revocation> revocations = new CopyOnWriteArraySet<>();
    private final Set<ClientCertificate> seen = ConcurrentHashMap.newKeySet();
    private volatile List<Revocation> stored = List.of();
    private volatile boolean isComplete;
    private volatile Runnable onUse = () -> {};

    private ClientAccess(Optional<Path> file) {
        this.file = file;
    }

    /** Returns an instance without a file, for a transport that serves no users. */
    static ClientAccess inMemory() {
        ClientAccess access = new ClientAccess(Optional.empty());
        access.isComplete = true;
        return access;
    }

    /**
     * Loads the stored revocations. A damaged file does not prevent the start, because the primary's agent must be back
     * before its lease expires, and the Raft log has the revocations too.
     */
    static ClientAccess storedIn(Path directory) {
        Path file = directory.resolve(FILE);
        ClientAccess access = new ClientAccess(Optional.of(file));
        try {
            if (Files.exists(file)) {
                access.isComplete = true;
                SmallFiles.readAllLines(file, StandardCharsets.ISO_8859_1).forEach(line -> access.load(file, line));
            }
        } catch (IOException e) {
            access.isComplete = false;
            LOG.atWarn()
                    .log("could not read file {}; the revocations are taken from the Raft log: {}", file, e.toString());
        }
        access.stored = List.copyOf(access.revocations);
        return access;
    }

    private void load(Path from, String line) {
        Matcher fields = LINE.matcher(line);
        if (fields.matches()) {
            revocations.add(new Revocation(fields.group(1), fields.group(3), Long.parseLong(fields.group(2)), ""));
        } else {
            isComplete = false;
            LOG.atWarn().log("ignored an invalid line in file {}; the revocations are taken from the Raft log", from);
        }
    }

    /** Returns false while a new member has not read the revocations that were recorded before it joined. */
    public boolean isComplete() {
        return isComplete;
    }

    /** Records that this node has applied the Raft log at least up to its own join. */
    public void markComplete() {
        isComplete = true;
    }

    Optional<Revocation> revocationOf(ClientCertificate certificate) {
        return revocations.stream().filter(each -> each.covers(certificate)).findFirst();
    }

    /** Rejects later calls with the covered certificates. Does not block, and returns true if a revocation was new. */
    boolean add(Collection<Revocation> recorded) {
        return revocations.addAll(recorded.stream()
                .map(each -> new Revocation(each.name(), each.serial(), each.atMs(), ""))
                .toList());
    }

    /** Writes the revocations to the file, unless it has all of them. The file exists only if the list is complete. */
    public synchronized void store() throws IOException {
        if (!isComplete) {
            return;
        }
        List<Revocation> all = List.copyOf(revocations);
        if (file.isPresent() && (!all.equals(stored) || !Files.exists(file.get()))) {
            DurableFiles.secretsOfAgent()
                    .write(
                            file.get(),
                            all.stream()
                                    .map(each -> (each.name() + " " + each.atMs() + " " + each.serial()).strip() + "\n")
                                    .collect(Collectors.joining()));
        }
        stored = all;
    }

    /** Returns the revocations that also hold after a restart, without the names of the operators. */
    public List<Revocation> stored() {
        return stored;
    }

    /** Sets the listener that is called when a certificate is added to {@link #used}. It must not block. */
    public void onUse(Runnable listener) {
        onUse = listener;
    }

    void noteUse(ClientCertificate certificate) {
        if (!seen.contains(certificate) && seen.size() < AccessState.MAX_CERTIFICATES && seen.add(certificate)) {
            onUse.run();
        }
    }

    /** Returns the certificates that have been used and not been passed to {@link #forget} since. */
    public List<ClientCertificate> used() {
        return List.copyOf(seen);
    }

    public void forget(ClientCertificate certificate) {
        seen.remove(certificate);
    }
}
