package io.quorate.agent.postgres.datadir;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.StateFile;
import io.quorate.common.ProblemCode;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the incarnation of the data directory, which is a random ID of 16 hexadecimal digits. The record is stored in
 * the state directory, because clones and rewinds copy everything inside the data directory. It includes the identity
 * of the directory that it refers to, and a new ID is generated for any other directory or if the record is missing.
 * Anything that a standby acknowledged or promised in one incarnation is void in the next.
 *
 * <p>The record also shows that the directory belongs to this node, even if it has lost its fence. A record is
 * therefore created only for a fenced directory, and {@code detach-data} removes it. This class is thread-safe.
 */
public final class DataIncarnation {
    private static final Logger LOG = LoggerFactory.getLogger(DataIncarnation.class);
    private static final Pattern RECORD = Pattern.compile("([0-9a-f]{16}) born=(\\S+) (damaged )?(inode=.*)");
    private static final String TOPIC = "incarnation";
    private static final String UNKNOWN = "?";
    private static final Duration STAT_TIMEOUT = Duration.ofMillis(500);

    private final ServerFiles files;
    private final DurableFiles writer;
    private final StandingFence fence;
    private final UnfinishedRejoin rejoin;
    private final Problems problems;
    private final SecureRandom random = new SecureRandom();
    private final FlushedWalFile flushedWal;
    private volatile Optional<IncarnationRecord> known = Optional.empty();

    public DataIncarnation(ServerFiles files, DurableFiles writer, UnfinishedRejoin rejoin, Problems problems) {
        this.files = files;
        this.writer = writer;
        this.fence = new StandingFence(files.data());
        this.rejoin = rejoin;
        this.problems = problems;
        this.flushedWal = new FlushedWalFile(files.flushedWal(), writer);
    }

    /** Returns the record of the WAL that this incarnation has flushed. */
    public FlushedWalFile flushedWal() {
        return flushedWal;
    }

    /** Returns the ID that was last read or written, if that incarnation is marked as damaged. Never blocks. */
    public Optional<String> damagedId() {
        return known.filter(IncarnationRecord::isDamaged).map(IncarnationRecord::id);
    }

    /**
     * Returns the incarnation ID of the current data directory. A new ID is durable before it is returned.
     *
     * <p>The result is empty if there is no complete data directory, if the directory has neither a record nor a fence,
     * or if the ID cannot be determined or written, which is reported as a problem. The node's data must then not be
     * relied on. This method is cheap: it checks a few file attributes, and reads the record only once.
     */
    public synchronized Optional<String> read() {
        try {
            if (rejoin.isUnderWay() || !DataDirectoryProbe.isComplete(files)) {
                return Optional.empty();
            }
            Optional<String> id = idOf(DirectoryIdentity.of(files));
            problems.report(TOPIC, List.of());
            return id;
        } catch (IOException e) {
            problems.report(
                    TOPIC,
                    ProblemCode.INCARNATION_UNKNOWN,
                    List.of(
                            "could not determine the incarnation of the data directory, so the cluster cannot rely on its data: "
                                    + e + " (" + files.incarnation() + ")"));
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    /**
     * Returns true if the record refers to the current data directory. The directory then belongs to this node, because
     * detaching it removes the record. This method changes nothing, and reads the record again because other threads
     * may have written it.
     *
     * @throws IOException if this cannot be determined
     */
    public synchronized boolean isOfThisDirectory() throws IOException {
        if (!DataDirectoryProbe.exists(files.incarnation())) {
            return false;
        }
        Optional<IncarnationRecord> recorded = recorded();
        if (recorded.isEmpty()) {
            // The record is corrupt, but it has not been removed.
            return true;
        }
        IncarnationRecord entry = recorded.get();
        try {
            DirectoryIdentity present = DirectoryIdentity.of(files);
            return entry.identity().equals(present)
                    || (entry.identity().mayBeSameAs(present)
                            && !isDifferentCreationTime(entry.createdAt(), creationTime(files)));
        } catch (NoSuchFileException incomplete) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while inspecting " + files.data());
        }
    }

    /** Durably starts a new incarnation after an initdb, a clone or a rewind has finished. */
    public synchronized String renew() throws IOException, InterruptedException {
        return begin(DirectoryIdentity.of(files), false, "an initdb, a clone or a rewind has finished");
    }

    /** Durably starts the incarnation under which the Raft log has recorded restored data. */
    public synchronized void assign(String id) throws IOException, InterruptedException {
        record(new IncarnationRecord(id, creationTime(files), false, DirectoryIdentity.of(files)));
    }

    /** Durably starts a new incarnation that is marked as damaged. Both are one write, so a crash cannot separate them. */
    public synchronized void renewAsDamaged() throws IOException, InterruptedException {
        var _ = begin(DirectoryIdentity.of(files), true, "it has lost flushed WAL");
    }

    /** Durably marks the incarnation as damaged and keeps its ID. Its WAL is intact, so its promises still count. */
    public synchronized void markDamaged() throws IOException {
        setDamaged(true);
    }

    /** Durably removes the mark of damage, and keeps the ID. */
    public synchronized void acceptDamage() throws IOException {
        setDamaged(false);
    }

    private void setDamaged(boolean isDamaged) throws IOException {
        IncarnationRecord entry = known.orElseThrow(() -> new IOException("the data directory has no incarnation"));
        record(new IncarnationRecord(entry.id(), entry.createdAt(), isDamaged, entry.identity()));
    }

    /** Durably removes the record, so that the directory stops belonging to this node as soon as it has no fence. */
    public synchronized void remove() throws IOException {
        writer.delete(files.incarnation());
        known = Optional.empty();
    }

    /**
     * Durably transfers the incarnation to another directory, which contains all data of this one and is about to
     * replace it. That directory is therefore never mistaken for foreign data.
     *
     * @param next the files of the other directory, at its current path
     */
    public synchronized void transferTo(ServerFiles next) throws IOException, InterruptedException {
        Optional<IncarnationRecord> present =
                known.isPresent() || Files.notExists(files.incarnation()) ? known : recorded();
        if (present.isPresent()) {
            record(new IncarnationRecord(present.get().id(), creationTime(next), false, DirectoryIdentity.of(next)));
        }
    }

    private Optional<String> idOf(DirectoryIdentity present) throws IOException, InterruptedException {
        if (Files.notExists(files.incarnation())) {
            return beginIfFenced(present, "no incarnation was recorded for it");
        }
        Optional<IncarnationRecord> recorded = known.isPresent() ? known : recorded();
        if (recorded.isEmpty()) {
            return beginIfFenced(present, "its incarnation record is corrupt");
        }
        IncarnationRecord entry = recorded.get();
        if (entry.identity().equals(present)) {
            known = recorded;
            return Optional.of(entry.id());
        }
        if (entry.identity().mayBeSameAs(present) && isSameCreationTime(entry.createdAt(), creationTime(files))) {
            record(new IncarnationRecord(entry.id(), entry.createdAt(), entry.isDamaged(), present));
            return Optional.of(entry.id());
        }
        return beginIfFenced(present, "the recorded data directory has been replaced by a different one");
    }

    /**
     * Starts a new incarnation if the directory is fenced. The fence is checked last, so that a directory that has
     * replaced this one in the meantime gets no record.
     */
    private Optional<String> beginIfFenced(DirectoryIdentity present, String why)
            throws IOException, InterruptedException {
        return fence.isMarked() ? Optional.of(begin(present, false, why)) : Optional.empty();
    }

    private String begin(DirectoryIdentity identity, boolean isDamaged, String why)
            throws IOException, InterruptedException {
        IncarnationRecord entry = new IncarnationRecord(
                String.format("%016x", random.nextLong()), creationTime(files), isDamaged, identity);
        record(entry);
        LOG.atInfo()
                .addKeyValue("incarnation", entry.id())
                .log("starting a new incarnation of data directory {}: {}", files.data(), why);
        return entry.id();
    }

    private void record(IncarnationRecord entry) throws IOException {
        writer.makeDirectory(files.state());
        writer.write(files.incarnation(), entry.text());
        known = Optional.of(entry);
    }

    private Optional<IncarnationRecord> recorded() throws IOException {
        Matcher matcher = RECORD.matcher(StateFile.text(files.incarnation(), StandardCharsets.UTF_8)
                .orElse("")
                .strip());
        return matcher.matches()
                ? DirectoryIdentity.parse(matcher.group(4))
                        .map(identity -> new IncarnationRecord(
                                matcher.group(1), matcher.group(2), matcher.group(3) != null, identity))
                : Optional.empty();
    }

    private static boolean isDifferentCreationTime(String recorded, String present) {
        return !recorded.equals(UNKNOWN) && !present.equals(UNKNOWN) && !recorded.equals(present);
    }

    private static boolean isSameCreationTime(String recorded, String present) {
        return !recorded.equals(UNKNOWN) && recorded.equals(present);
    }

    /**
     * Returns the creation time of PG_VERSION. It is unaffected by a change of owner, which some container platforms
     * make at every start. Not every file system stores it, and Java would then return another time.
     */
    private static String creationTime(ServerFiles of) throws InterruptedException {
        Path program = Path.of("/usr/bin/stat");
        if (!Files.isExecutable(program)) {
            return UNKNOWN;
        }
        List<String> command = List.of(
                program.toString(),
                "--format=%w",
                DirectoryIdentity.versionFile(of).toString());
        try {
            ProgramRun run = new Programs().run(command, Map.of("TZ", "UTC"), STAT_TIMEOUT);
            String createdAt = run.output().strip().replace(' ', '_');
            return run.isSuccess() && createdAt.matches("[0-9]{4}-\\S+") ? createdAt : UNKNOWN;
        } catch (IOException e) {
            LOG.atDebug().log("could not run stat: {}", FailureText.of(e));
            return UNKNOWN;
        }
    }

    /**
     * The stored record of an incarnation.
     *
     * @param createdAt the creation time of the PG_VERSION file; {@link #UNKNOWN} if it cannot be determined
     * @param isDamaged whether the directory has lost flushed WAL, or data that replay does not restore
     */
    private record IncarnationRecord(String id, String createdAt, boolean isDamaged, DirectoryIdentity identity) {
        String text() {
            return id + " born=" + createdAt + (isDamaged ? " damaged " : " ") + identity.text() + "\n";
        }
    }
}
