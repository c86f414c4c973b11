package io.quorate.agent.os;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** The scheduling policy and the nice value of a process, from {@code /proc/PID/stat} (proc(5)). */
public record SchedulingClass(boolean isRealTime, int nice) {
    /**
     * Reads the scheduling policy and nice value of the process.
     *
     * @throws IOException if the process has exited, or is exiting
     */
    public static SchedulingClass of(long pid) throws IOException {
        return read(Path.of("/proc", Long.toString(pid)));
    }

    /** Returns whether every thread of this process has a real-time priority. */
    public static boolean areOwnThreadsRealTime() throws IOException {
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
            for (Path thread : threads) {
                try {
                    if (!read(thread).isRealTime()) {
                        return false;
                    }
                } catch (IOException e) {
                    if (!(e instanceof NoSuchFileException) && Files.exists(thread)) {
                        throw e;
                    }
                }
            }
        }
        return true;
    }

    private static SchedulingClass read(Path process) throws IOException {
        return ProcessStatus.schedulingIn(Files.readString(process.resolve("stat"), StandardCharsets.ISO_8859_1))
                .orElseThrow(() -> new NoSuchFileException(process.toString(), null, "the process is exiting"));
    }
}
