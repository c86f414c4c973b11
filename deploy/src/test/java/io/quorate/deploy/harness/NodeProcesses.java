package io.quorate.deploy.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Finds the PostgreSQL processes of one node by reading proc(5), without connecting to the server or the agent. */
public record NodeProcesses(Path data) {
    /** Returns all PostgreSQL processes that run in the data directory, including backends. */
    public List<Long> postgres() {
        return matching(this::isPostgres);
    }

    /** Returns the WAL receiver, or empty if the node is not streaming. */
    public Optional<Long> walReceiver() {
        return titled("walreceiver");
    }

    /** Returns the checkpointer, without which neither a checkpoint nor a clean shutdown can complete. */
    public long checkpointer() {
        return titled("checkpointer").orElseThrow();
    }

    private Optional<Long> titled(String title) {
        return matching(process -> isPostgres(process) && commandLine(process).contains(title)).stream()
                .findFirst();
    }

    /** Sends SIGSTOP to the PostgreSQL processes whose title contains the text. */
    public void suspend(String title) {
        postgres().stream().filter(pid -> commandLine(pid).contains(title)).forEach(pid -> signal("STOP", pid));
    }

    /** Removes the shared memory files that this server's processes have mapped, and no other server's. */
    public void removeSharedMemory() {
        for (long pid : postgres()) {
            bash("grep -so '/dev/shm/PostgreSQL\\.[0-9]*$' /proc/" + pid + "/maps | xargs rm -f");
        }
    }

    /** Makes every fork of the running server fail, or lets it succeed again. Its owner needs no capability to set the soft limit. */
    public void limitProcesses(boolean isLimited) {
        for (long pid : postgres()) {
            String process = "/proc/" + pid;
            bash("setpriv --reuid $(stat -c %u " + process + ") --regid $(stat -c %g " + process
                    + ") --keep-groups prlimit --pid " + pid + " --nproc=" + (isLimited ? "1" : "$(ulimit -Hu)")
                    + ": || [ ! -e " + process + "/cwd ]");
        }
    }

    private static void bash(String script) {
        ProgramRun.of(Map.of(), Duration.ofSeconds(30), List.of("bash", "-c", script))
                .checkedOutput();
    }

    /** Sends a signal, named without the SIG prefix. Returns false if the process does not exist. */
    public static boolean signal(String signal, long pid) {
        List<String> command = List.of("sh", "-c", "kill -s " + signal + " " + pid);
        return ProgramRun.of(Map.of(), Duration.ofSeconds(30), command).exitCode() == 0;
    }

    public static List<Long> matching(Predicate<Path> condition) {
        List<Long> pids = new ArrayList<>();
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
            for (Path process : processes) {
                if (condition.test(process)) {
                    pids.add(Long.parseLong(String.valueOf(process.getFileName())));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("could not list processes", e);
        }
        return pids;
    }

    /** Returns the PID from the first line of postmaster.pid. */
    public long postmaster() {
        try {
            return Long.parseLong(
                    Files.readAllLines(data.resolve("postmaster.pid")).get(0).strip());
        } catch (IOException e) {
            throw new UncheckedIOException("PostgreSQL in " + data + " is not running", e);
        }
    }

    /**
     * Returns true for a PostgreSQL process of this node. A process that has just exited, or is a zombie, has no
     * working directory.
     */
    private boolean isPostgres(Path process) {
        try {
            return Files.readSymbolicLink(process.resolve("cwd")).equals(data)
                    && Files.readString(process.resolve("comm")).strip().equals("postgres");
        } catch (IOException e) {
            return false;
        }
    }

    public static String commandLine(long pid) {
        return commandLine(Path.of("/proc", Long.toString(pid)));
    }

    public static String commandLine(Path process) {
        try {
            return Files.readString(process.resolve("cmdline"), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";
        }
    }
}
