package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the installation scripts of the agent package, with stubs for the programs that would modify this machine. */
class PackageScriptsTest {
    private static final Path SCRIPTS =
            Path.of(System.getProperty("basedir", "")).resolve("src/main/deb/quorate-agent");
    private static final String UNIT = "etc/systemd/system/quorate-agent.service";

    @TempDir
    Path root;

    private CommandRun run(String script, String action) throws IOException {
        for (String name : List.of("getent", "install", "rm", "systemctl", "dpkg-trigger")) {
            Path program = Files.writeString(prepareFile("programs/" + name), "#!/bin/sh\n");
            Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        return CommandRun.of(
                Map.of(
                        "PATH",
                        root.resolve("programs") + ":/usr/bin:/bin",
                        "DPKG_ROOT",
                        root.toRealPath().toString()),
                List.of("sh", SCRIPTS.resolve(script).toString(), action));
    }

    private Path prepareFile(String name) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.resolveSibling(""));
        return file;
    }

    @Test
    void the_postgresql_packages_are_configured_not_to_create_a_default_cluster() throws IOException {
        assertThat(run("preinst", "install")).isEqualTo(new CommandRun(0, ""));

        assertThat(root.resolve("etc/postgresql-common/createcluster.d/quorate.conf"))
                .content()
                .contains("\ncreate_main_cluster = false\n");
    }

    @Test
    void warns_about_units_and_programs_that_shadow_the_packaged_ones() throws IOException {
        Files.createFile(prepareFile(UNIT));
        Files.createSymbolicLink(
                prepareFile("usr/local/bin/clusterctl"), Files.createFile(prepareFile("opt/bin/clusterctl")));

        CommandRun configured = run("postinst", "configure");

        assertThat(configured.exitCode()).isZero();
        assertThat(configured.output().lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("/" + UNIT + " overrides the file", "operate/upgrade.md"),
                        line -> assertThat(line).contains("/usr/local/bin/clusterctl overrides the file"));
    }

    @Test
    void a_masked_unit_and_links_to_the_packages_programs_hide_nothing() throws IOException {
        Files.createSymbolicLink(prepareFile(UNIT), Path.of("/dev/null"));
        Files.createSymbolicLink(
                prepareFile("usr/local/bin/clusterctl"),
                Files.createFile(prepareFile("usr/lib/quorate/bin/clusterctl")));

        assertThat(run("postinst", "configure")).isEqualTo(new CommandRun(0, ""));
    }
}
