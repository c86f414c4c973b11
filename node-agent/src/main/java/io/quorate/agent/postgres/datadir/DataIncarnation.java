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
 * A random word of 16 hex digits that names one life of the data directory. It lies in the state directory, because clones and
 * rewinds copy whatever lies inside, beside the identity of the directory that it names: for any other directory, and without a
 * record, there is a new word. What a standby acknowledged or promised in one life counts for nothing in the next.
 *
 * <p>The record also tells that the directory is this node's, should it have lost its fence. So one is begun only for a directory behind the
 * fence, and {@code detach-data} takes it away. Thread-safe.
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
     * The word of the directory as it stands now; a new one is durable before it is returned. Empty while there is no whole data
     * directory, for one without a record that has no fence, and when the word cannot be told or written (a problem says so): then nothing here may count for anything. Cheap: a few
     * looks at files, no read of the record after the first.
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
                    List.of("which life of the data directory this is cannot be told, so that it counts for nothing: "
                            + e + " (" + files.incarnation() + ")"));
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    /**
     * Whether the record names the directory as it stands now. Then it is this node's: whoever gives it back takes the record away. Changes
     * nothing, and reads what other threads may have written.
     *
     * @throws IOException when that cannot be told
     */
    public synchronized boolean isOfThisDirectory() throws IOException {
        if (!DataDirectoryLook.isThere(files.incarnation())) {
            return false;
        }
        Optional<Life> recorded = recorded();
        if (recorded.isEmpty()) {
            // Damaged, and not taken away.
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
            throw new InterruptedIOException("interrupted while looking at " + files.data());
        }
    }

    /** A new life begins: an initdb, a clone or a rewind has ended. Durable when it returns. */
    public synchronized String renew() throws IOException, InterruptedException {
        return begin(DirectoryIdentity.of(files), "an initdb, a clone or a rewind has ended");
    }

    /** The directory is not this node's any more as soon as it has no fence. Durable when it returns. */
    public synchronized void remove() throws IOException {
        writer.delete(files.incarnation());
        known = Optional.empty();
    }

    /**
     * The life goes on in another directory, which holds all that this one held, and takes its place next. Durable when it returns: there is no
     * moment at which that directory would pass for another's.
     *
     * @param next with the place that it still has
     */
    public synchronized void goOnIn(ServerFiles next) throws IOException, InterruptedException {
        Optional<Life> present = known.isPresent() || Files.notExists(files.incarnation()) ? known : recorded();
        if (present.isPresent()) {
            record(new Life(present.get().word(), birth(next), DirectoryIdentity.of(next)));
        }
    }

    private Optional<String> wordOf(DirectoryIdentity present) throws IOException, InterruptedException {
        if (Files.notExists(files.incarnation())) {
            return beginBehindFence(present, "there is no record of this data directory");
        }
        Optional<Life> recorded = known.isPresent() ? known : recorded();
        if (recorded.isEmpty()) {
            return beginBehindFence(present, "its record cannot be understood");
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
        return beginBehindFence(present, "another data directory stands in the place of the recorded one");
    }

    /** The fence is looked for last: what has taken the directory's place since then is not named. */
    private Optional<String> beginBehindFence(DirectoryIdentity present, String why)
            throws IOException, InterruptedException {
        return fence.isMarked() ? Optional.of(begin(present, why)) : Optional.empty();
    }

    private String begin(DirectoryIdentity identity, String why) throws IOException, InterruptedException {
        Life life = new Life(String.format("%016x", random.nextLong()), birth(files), identity);
        record(life);
        LOG.atInfo().addKeyValue("incarnation", life.word()).log("a new life of {} begins: {}", files.data(), why);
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
     * When the file was made, which a change of its owner leaves alone, as some container platforms make at every start. Java 17 cannot
     * tell; not every file system knows.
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
            LOG.atDebug().log("stat cannot be run: {}", e.getMessage());
            return NOT_KNOWN;
        }
    }

    /** @param born the moment at which the identity's file was made; {@link #NOT_KNOWN} where nobody can tell */
    private record Life(String word, String born, DirectoryIdentity identity) {
        String text() {
            return word + " born=" + born + " " + identity.text() + "\n";
        }
    }
}
