package io.quorate.client.pool;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A shell that stands beside each pause, because PgBouncer stays paused when whoever paused it has gone. Unless it is dismissed, it resumes:
 * at once when this process dies, and at its deadline when this process hangs.
 */
final class ResumeGuard {
    /** A service manager tells all processes of a service to end, and then this one is needed. */
    private static final String SCRIPT = """
            trap '' HUP INT TERM
            echo
            exec >/dev/null
            seconds=$1
            shift
            [ "$(timeout -s KILL "$seconds" head -n 1)" = dismissed ] || exec "$@"
            """;

    private final Process shell;

    private ResumeGuard(Process shell) {
        this.shell = shell;
    }

    /** @param command of the console that ends the pause */
    static ResumeGuard start(Path socket, String command, Duration deadline) throws IOException {
        List<String> words = new ArrayList<>(List.of("/bin/sh", "-c", SCRIPT, "clusterctl-resume-guard"));
        words.add(String.valueOf(deadline.toSeconds()));
        words.add(Path.of(System.getProperty("java.home", ""), "bin", "java").toString());
        words.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xmx32m"));
        words.addAll(List.of("-cp", classPath(System.getProperty("java.class.path", "")), ResumeMain.class.getName()));
        words.addAll(List.of(socket.toString(), command));
        Process shell = new ProcessBuilder(words)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        // Until it has spoken, such a signal would end it too.
        try (InputStream said = shell.getInputStream()) {
            if (said.read() < 0) {
                shell.getOutputStream().close();
                throw new IOException("the shell that would resume PgBouncer has ended at its start");
            }
        }
        return new ResumeGuard(shell);
    }

    /** The jars of one directory by a pattern: an upgrade gives them other names while this process goes on. */
    static String classPath(String own) {
        Set<String> directories = Stream.of(own.split(":", -1))
                .map(entry -> entry.endsWith(".jar") ? entry.substring(0, entry.lastIndexOf('/') + 1) : "")
                .collect(Collectors.toSet());
        return directories.size() == 1 && !directories.contains("")
                ? directories.iterator().next() + "*"
                : own;
    }

    long pid() {
        return shell.pid();
    }

    /** The pause is over. */
    void dismiss() {
        try (OutputStream orders = shell.getOutputStream()) {
            orders.write("dismissed\n".getBytes(UTF_8));
        } catch (IOException gone) {
            // It has acted already, or is about to: that must not meet the next pause.
            shell.destroyForcibly();
        }
    }

    /** The pause could not be ended from here: the guard tries now. */
    void letAct() throws IOException {
        shell.getOutputStream().close();
    }
}
