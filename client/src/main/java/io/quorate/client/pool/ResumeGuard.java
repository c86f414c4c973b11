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
 * A shell process that accompanies each pause, because PgBouncer stays paused when the client that paused it has gone.
 * Unless it is dismissed, the guard resumes PgBouncer: immediately if this process dies, and at its deadline if this
 * process hangs.
 */
final class ResumeGuard {
    /**
     * The script ignores termination signals. A service manager sends them to all processes of a service, which is
     * exactly when the guard is needed. If an update has renamed Java's directory, it finds Java as the launcher does.
     */
    private static final String SCRIPT = """
            trap '' HUP INT TERM
            echo
            exec >/dev/null
            seconds=$1 finder=$2 java=$3
            shift 3
            [ "$(timeout -s KILL "$seconds" head -n 1)" != dismissed ] || exit 0
            if [ ! -x "$java" ]; then
                [ -x "$JAVA_HOME/bin/java" ] || unset JAVA_HOME
                . "$finder"
            fi
            exec "$java" "$@"
            """;

    private final Process shell;

    private ResumeGuard(Process shell) {
        this.shell = shell;
    }

    /**
     * Starts a guard.
     *
     * @param command the admin console command that ends the pause
     */
    static ResumeGuard start(Path socket, String command, Duration deadline) throws IOException {
        return start(
                socket,
                command,
                deadline,
                System.getProperty("java.home", ""),
                classPath(System.getProperty("java.class.path", "")));
    }

    static ResumeGuard start(Path socket, String command, Duration deadline, String javaHome, String classPath)
            throws IOException {
        List<String> arguments = new ArrayList<>(List.of("/bin/sh", "-c", SCRIPT, "clusterctl-resume-guard"));
        arguments.add(String.valueOf(deadline.toSeconds()));
        arguments.add(
                Path.of(classPath).resolveSibling("../../libexec/find-java.sh").toString());
        arguments.add(Path.of(javaHome, "bin", "java").toString());
        arguments.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xmx32m"));
        arguments.addAll(List.of("-cp", classPath, ResumeMain.class.getName()));
        arguments.addAll(List.of(socket.toString(), command));
        Process shell = new ProcessBuilder(arguments)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        // Wait for the shell's first output. Until then, it does not ignore termination signals yet.
        try (InputStream output = shell.getInputStream()) {
            if (output.read() < 0) {
                shell.getOutputStream().close();
                throw new IOException("the shell process that would resume PgBouncer exited during startup");
            }
        }
        return new ResumeGuard(shell);
    }

    /**
     * Replaces a class path of jars in one directory with a wildcard, because an upgrade can rename the jars while this
     * process is running.
     */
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

    /** Makes the guard exit without resuming, because the pause has ended. */
    void dismiss() {
        try (OutputStream input = shell.getOutputStream()) {
            input.write("dismissed\n".getBytes(UTF_8));
        } catch (IOException gone) {
            // The guard has already acted or is about to. Kill it, so that it cannot end the next pause.
            shell.destroyForcibly();
        }
    }

    /** Makes the guard resume PgBouncer now, because this process could not do so. */
    void trigger() throws IOException {
        shell.getOutputStream().close();
    }
}
