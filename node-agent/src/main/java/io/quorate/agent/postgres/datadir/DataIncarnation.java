package io.quorate.agent.postgres.datadir;

import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.io.InterruptedIOException;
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
    private static final Pattern RECORD = Pattern.compile("([0-9a-f]{16}) born=(\\S+) (inode=.*)");
    private static final String TOPIC = "incarnation";
    private static final String NOT_KNOWN = "?";
    private static final Duration BIRTH_LIMIT = Duration.ofMillis(500);

    private final ServerFiles files;
    private final DurableFiles writer;
    private final StandingFence fence;
    private final UnfinishedRejoin rejoin;
    private final Problems problems;
    private final SecureRandom random = new SecureRandom();
    private Optional<Life> known = Optional.empty();

    public DataIncarnation(ServerFiles files, DurableFiles writer, UnfinishedRejoin rejoin, Problems problems) {
        this.files = files;
        this.writer = writer;
        this.fence = new StandingFence(files.data());
        this.rejoin = rejoin;
        this.problems = problems;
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
            boolean isElsewhere = DataDirectoryLook.isEmpty(files.data());
            if (isElsewhere || DataDirectoryLook.state(files, rejoin) != DataDirectory.PRESENT) {
                return Optional.empty();
            }
            Optional<String> word = wordOf(DirectoryIdentity.of(files));
            problems.report(TOPIC, List.of());
            return word;
        } catch (IOException e) {
            problems.report(
                    TOPIC,
                    ProblemCode.INCARNATION_UNKNOWN,
                    List.of("could not determine the incarnation of the data directory, so the cluster cannot rely on its data: " + e + " (" + files.incarnation() + ")"));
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
        if (!DataDirectoryLook.isThere(files.incarnation())) {
            return false;
        }
        Optional<Life> recorded = recorded();
        if (recorded.isEmpty()) {
            // The record is corrupt, but it has not been removed.
            return true;
        }
        Life life = recorded.get();
        try {
            DirectoryIdentity present = DirectoryIdentity.of(files);
            return life.identity().equals(present)
                    || (life.identity().mayBe(present) && !isOtherBirth(life.born(), birth(files)));
        } catch (NoSuchFileException notWhole) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while inspecting " + files.data());
        }
    }

    /** Durably starts a new incarnation after an initdb, a clone or a rewind has finished. */
    public synchronized String renew() throws IOException, InterruptedException {
        return begin(DirectoryIdentity.of(files), "an initdb, a clone or a rewind has finished");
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
    public synchronized void goOnIn(ServerFiles next) throws IOException, InterruptedException {
        Optional<Life> present = known.isPresent() || Files.notExists(files.incarnation()) ? known : recorded();
        if (present.isPresent()) {
            record(new Life(present.get().word(), birth(next), DirectoryIdentity.of(next)));
        }
    }

    private Optional<String> wordOf(DirectoryIdentity present) throws IOException, InterruptedException {
        if (Files.notExists(files.incarnation())) {
            return beginBehindFence(present, "no incarnation was recorded for it");
        }
        Optional<Life> recorded = known.isPresent() ? known : recorded();
        if (recorded.isEmpty()) {
            return beginBehindFence(present, "its incarnation record is corrupt");
        }
        Life life = recorded.get();
        if (life.identity().equals(present)) {
            known = recorded;
            return Optional.of(life.word());
        }
        if (life.identity().mayBe(present) && isSameBirth(life.born(), birth(files))) {
            record(new Life(life.word(), life.born(), present));
            return Optional.of(life.word());
        }
        return beginBehindFence(present, "the recorded data directory has been replaced by a different one");
    }

    /**
     * Starts a new incarnation if the directory is fenced. The fence is checked last, so that a directory that has
     * replaced this one in the meantime gets no record.
     */
    private Optional<String> beginBehindFence(DirectoryIdentity present, String why)
            throws IOException, InterruptedException {
        return fence.isMarked() ? Optional.of(begin(present, why)) : Optional.empty();
    }

    private String begin(DirectoryIdentity identity, String why) throws IOException, InterruptedException {
        Life life = new Life(String.format("%016x", random.nextLong()), birth(files), identity);
        record(life);
        LOG.atInfo().addKeyValue("incarnation", life.word()).log("starting a new incarnation of data directory {}: {}", files.data(), why);
        return life.word();
    }

    private void record(Life life) throws IOException {
        writer.makeDirectory(files.state());
        writer.write(files.incarnation(), life.text());
        known = Optional.of(life);
    }

    private Optional<Life> recorded() throws IOException {
        Matcher matcher = RECORD.matcher(Files.readString(files.incarnation()).strip());
        return matcher.matches()
                ? DirectoryIdentity.parse(matcher.group(3))
                        .map(identity -> new Life(matcher.group(1), matcher.group(2), identity))
                : Optional.empty();
    }

    private static boolean isOtherBirth(String recorded, String present) {
        return !recorded.equals(NOT_KNOWN) && !present.equals(NOT_KNOWN) && !recorded.equals(present);
    }

    private static boolean isSameBirth(String recorded, String present) {
        return !recorded.equals(NOT_KNOWN) && recorded.equals(present);
    }

    /**
     * Returns the creation time of PG_VERSION. It is unaffected by a change of owner, which some container platforms
     * make at every start. Java 17 cannot read it, and not every file system stores it.
     */
    private static String birth(ServerFiles of) throws InterruptedException {
        Path program = Path.of("/usr/bin/stat");
        if (!Files.isExecutable(program)) {
            return NOT_KNOWN;
        }
        List<String> command = List.of(
                program.toString(),
                "--format=%w",
                DirectoryIdentity.versionFile(of).toString());
        try {
            ProgramRun run = new Programs().run(command, Map.of("TZ", "UTC"), BIRTH_LIMIT);
            String born = run.output().strip().replace(' ', '_');
            return run.isSuccess() && born.matches("[0-9]{4}-\\S+") ? born : NOT_KNOWN;
        } catch (IOException e) {
            LOG.atDebug().log("could not run stat: {}", e.getMessage());
            return NOT_KNOWN;
        }
    }

    /**
     * The stored record of an incarnation.
     *
     * @param born the creation time of the PG_VERSION file; {@link #NOT_KNOWN} if it cannot be determined
     */
    private record Life(String word, String born, DirectoryIdentity identity) {
        String text() {
            return word + " born=" + born + " " + identity.text() + "\n";
        }
    }
}
