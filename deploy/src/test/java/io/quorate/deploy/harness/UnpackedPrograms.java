package io.quorate.deploy.harness;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The distribution archive, unpacked once per test run into a directory from which the server user can run it. The
 * class data archive that the first cluster records is reused by all others.
 */
public final class UnpackedPrograms {
    private static final Duration UNPACKING = Duration.ofSeconds(90);
    private static Optional<UnpackedPrograms> ofThisRun = Optional.empty();

    private final Path folder;
    private final Path programs;
    private boolean hasClassArchives;

    private UnpackedPrograms(Path folder) throws IOException {
        this.folder = folder;
        this.programs = Files.createDirectory(folder.resolve("programs"));
    }

    public static synchronized UnpackedPrograms ofThisRun() throws IOException {
        if (ofThisRun.isEmpty()) {
            ofThisRun = Optional.of(unpack());
        }
        return ofThisRun.get();
    }

    private static UnpackedPrograms unpack() throws IOException {
        Path folder = Files.createTempDirectory("quorate").toRealPath();
        Leftovers.add(folder);
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        UnpackedPrograms unpacked = new UnpackedPrograms(folder);
        ProgramRun run = ProgramRun.of(
                Map.of(),
                UNPACKING,
                List.of(
                        "tar",
                        "xzf",
                        LocalCluster.archive().toString(),
                        "--strip-components=1",
                        "-C",
                        unpacked.programs.toString()));
        assertThat(run.exitCode()).as(run.output()).isZero();
        return unpacked;
    }

    /** Creates the class data archives as the Debian packages do, unless that was done before. This requires root. */
    public void recordClasses() {
        for (String script : hasClassArchives ? List.<String>of() : List.of("record-classes", "record-agent")) {
            ProgramRun.of(
                            Map.of("JAVA_HOME", requireNonNull(System.getProperty("java.home"))),
                            Duration.ofMinutes(4),
                            List.of(
                                    "bash",
                                    programs.resolve("libexec").resolve(script).toString()))
                    .checkedOutput();
        }
        hasClassArchives = true;
    }

    /** Returns the directory that contains {@code bin}. */
    public Path programs() {
        return programs;
    }

    /**
     * Creates an agent home with passwords but no configuration file. The caller must
     * {@link LocalCluster#remove remove} its directory.
     */
    public AgentHome home(int portBase) throws IOException {
        AgentHome home = new AgentHome(ServerAccount.newDirectory(folder), portBase);
        ProgramRun run = run(
                home,
                UNPACKING,
                "quorate-agent",
                "secrets",
                "--directory",
                home.secrets().toString());
        assertThat(run.exitCode()).as(run.output()).isZero();
        return home;
    }

    /**
     * Runs a program as the server user. Its environment has only a JDK and this home, and no cache directory for
     * writing class data archives in the background.
     */
    public ProgramRun run(AgentHome home, Duration deadline, String program, String... arguments) {
        return run(ServerAccount::command, home, deadline, program, arguments);
    }

    /** Runs a program as the user of the test, which may be root, instead of the server's user. */
    public ProgramRun runAsCaller(AgentHome home, Duration deadline, String program, String... arguments) {
        return run(UnaryOperator.identity(), home, deadline, program, arguments);
    }

    private ProgramRun run(
            UnaryOperator<List<String>> asUser,
            AgentHome home,
            Duration deadline,
            String program,
            String... arguments) {
        List<String> command =
                new ArrayList<>(List.of(programs.resolve("bin").resolve(program).toString()));
        command.addAll(List.of(arguments));
        Map<String, String> environment = Map.of(
                "JAVA_HOME", requireNonNull(System.getProperty("java.home")),
                "HOME", home.directory().toString(),
                "XDG_CACHE_HOME", "/dev/null");
        return ProgramRun.of(environment, deadline, asUser.apply(command));
    }
}
