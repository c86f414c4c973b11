package io.quorate.agent.postgres.datadir;

import io.quorate.agent.core.fencing.StartLock;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Manages the directories with which the agent's programs pass the {@link StartLock}. A server and its children keep
 * the descriptor open, so each start gets a directory of its own, which is deleted afterwards. Programs that only read
 * the configuration may run at any time, and share a permanent directory.
 */
public record StartKeys(ServerFiles files) {
    private static final String OPEN = "exec " + StartLock.DESCRIPTOR + "<\"$0\"";

    /**
     * The script that holds a server back until it reads a line. Meanwhile the process has the name and the working
     * directory of a postmaster, so the agent and the guards find and kill it like one. It exits if the agent dies.
     */
    private static final String HELD = OPEN + " && cd \"$1\" && shift && printf postgres >/proc/self/comm"
            + " && read -r line && exec \"$@\" </dev/null";

    /** Creates the directory for programs that read the configuration. Must be called before the lock is set. */
    public void createForReading(DurableFiles writer) throws IOException {
        create(forReading(), writer);
    }

    /** Creates a new directory for one start. A descriptor that an earlier server holds does not lead to it. */
    public void createForStart(DurableFiles writer) throws IOException {
        removeForStart();
        create(forStart(), writer);
    }

    public void removeForStart() throws IOException {
        if (Files.exists(forStart())) {
            FileTree.remove(forStart());
        }
    }

    /** Returns the command prefix for reading the configuration. It is empty on a node that has never set the lock. */
    List<String> readingPrefix() {
        return Files.isDirectory(forReading())
                ? List.of(
                        "/bin/sh", "-c", OPEN + " && exec \"$@\"", forReading().toString())
                : List.of();
    }

    /** Returns the command prefix for a server that starts when a line is written to its standard input. */
    List<String> heldStartPrefix() {
        return List.of(
                "/bin/sh", "-c", HELD, forStart().toString(), files.data().toString());
    }

    private static void create(Path directory, DurableFiles writer) throws IOException {
        writer.makeDirectory(directory);
        writer.writeForThisRun(directory.resolve(StartLock.KEY), "");
    }

    private Path forReading() {
        return files.state().resolve("start-lock");
    }

    private Path forStart() {
        return forReading().resolve("server");
    }
}
