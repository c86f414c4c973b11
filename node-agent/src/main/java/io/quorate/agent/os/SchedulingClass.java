package io.quorate.agent.os;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** The scheduling policy and the nice value of a process, from {@code /proc/PID/stat} (proc(5)). */
public record SchedulingClass(boolean isRealTime, int nice) {
    /** Positions of the fields, counted from the state. */
    private static final int FLAGS = 6;

    private static final int NICE = 16;
    private static final int REAL_TIME_PRIORITY = 37;

    private static final long PF_EXITING = 0x4;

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
        String stat = Files.readString(process.resolve("stat"), StandardCharsets.ISO_8859_1);
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        if ((Long.parseLong(fields[FLAGS]) & PF_EXITING) != 0) {
            throw new NoSuchFileException(process.toString(), null, "the process is exiting");
        }
        return new SchedulingClass(!fields[REAL_TIME_PRIORITY].equals("0"), Integer.parseInt(fields[NICE]));
    }
}
