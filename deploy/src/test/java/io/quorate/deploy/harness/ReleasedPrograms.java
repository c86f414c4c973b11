package io.quorate.deploy.harness;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Builds the distribution of an earlier version from its commit. The checkout must contain the Git history. */
public final class ReleasedPrograms {
    private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(20);

    private static final String ARCHIVE = "quorate.tar.gz";

    private ReleasedPrograms() {}

    /**
     * Builds the distribution in the given directory and returns the path of its archive.
     * {@code -Dquorate.released.COMMIT=PATH} supplies an archive that was built earlier.
     */
    public static Path build(String commit, Path folder) throws IOException {
        String supplied = System.getProperty("quorate.released." + commit);
        if (supplied != null) {
            return Path.of(supplied);
        }
        return build(commit, Files.createDirectories(folder.resolve(commit)), "-Djdeb.skip");
    }

    /**
     * Builds the Debian packages and returns their directory. {@code -Dquorate.released.COMMIT.packages=PATH} supplies
     * a directory with packages that were built earlier.
     */
    public static Path buildPackages(String commit, Path folder) throws IOException {
        String supplied = System.getProperty("quorate.released." + commit + ".packages");
        return supplied != null
                ? Path.of(supplied)
                : build(commit, Files.createDirectories(folder.resolve(commit + "-packages")), "")
                        .resolveSibling("deploy/target");
    }

    private static Path build(String commit, Path sources, String options) {
        Path archive = sources.resolve(ARCHIVE);
        if (Files.exists(archive)) {
            return archive;
        }
        Path checkout = LocalCluster.SCRIPTS.resolve("../..").normalize();

        Map<String, String> environment = Map.of(
                // Skips Error Prone, which takes most of the build time.
                "QUORATE_LOCAL_STYLE", "elsewhere",
                "HOME", System.getProperty("user.home", ""),
                "JAVA_HOME", requireNonNull(System.getProperty("java.home")));
        // The tests are left out, because -DskipTests would compile them and -Dmaven.test.skip breaks these builds.
        // Maven may have to download libraries that only the earlier version uses.
        String build = "git -c safe.directory='*' -C '" + checkout + "' archive " + commit
                + " | tar x --exclude='*/src/test' && mvn -q"
                + " --threads 2 -DskipTests -Denforcer.skip " + options
                + " -pl deploy -am package && mv deploy/target/quorate-*.tar.gz "
                + ARCHIVE;
        ProgramRun run = ProgramRun.of(
                environment,
                BUILD_TIMEOUT,
                List.of("bash", "-o", "pipefail", "-c", "cd '" + sources + "' && " + build));
        assertThat(run.exitCode())
                .as("building " + commit + ": " + run.output())
                .isZero();
        return archive;
    }

    /** Unpacks a distribution archive into the folder, and returns the path of its {@code clusterctl}. */
    public static Path unpackClusterctl(Path archive, Path folder) throws IOException {
        Path home = Files.createDirectory(folder.resolve("unpacked"));
        ProgramRun run = ProgramRun.of(
                Map.of(),
                BUILD_TIMEOUT,
                List.of("tar", "xzf", archive.toString(), "--strip-components=1", "-C", home.toString()));
        assertThat(run.exitCode()).as(run.output()).isZero();
        return home.resolve("bin/clusterctl");
    }
}
