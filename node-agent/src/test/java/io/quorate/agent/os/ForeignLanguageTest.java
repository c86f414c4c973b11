package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Needs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests process handling in a German locale, in which operating system errors reach Java in German. */
class ForeignLanguageTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    @Test
    void process_checks_work_in_any_locale() throws Exception {
        Path localedef = Path.of("/usr/bin/localedef");
        Needs.require(
                Files.isExecutable(localedef) && Files.exists(Path.of("/usr/share/i18n/locales/de_DE")),
                "the package locales");
        Programs programs = new Programs();
        Path locale = directory.resolve("de_DE.UTF-8");
        programs.run(List.of(localedef.toString(), "-i", "de_DE", "-f", "UTF-8", locale.toString()), Map.of(), LIMIT);

        ProgramRun run = programs.run(
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ProcessChecks.class.getName()),
                Map.of("LOCPATH", directory.toString(), "LC_ALL", "de_DE.UTF-8"),
                LIMIT);

        assertThat(run.output()).isEqualTo("[false, []]\n");
    }

    /** Checks a process after it has exited, and scans all processes. */
    static final class ProcessChecks {
        private ProcessChecks() {}

        public static void main(String[] arguments) throws Exception {
            ProcessLiveness watch = new ProcessLiveness();
            Process process = new ProcessBuilder("sleep", "1000").start();
            boolean isAlive = watch.isAlive(process.pid());
            process.destroyForcibly().waitFor();
            List<Long> leftOver = new LeftOverPrograms(Path.of("/nowhere")).all();
            System.out.println(List.of(isAlive && watch.isAlive(process.pid()), leftOver));
        }
    }
}
