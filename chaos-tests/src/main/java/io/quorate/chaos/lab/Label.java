package io.quorate.chaos.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;

/**
 * The label on every resource that a run creates. It contains the ID of the run and its owning process, so that a later
 * run can identify the leftovers of a dead one.
 */
record Label(String run, String owner) {
    static final String RUN = "io.quorate.chaos.run";
    static final String OWNER = "io.quorate.chaos.owner";

    static Label ofThisProcess() {
        long pid = ProcessHandle.current().pid();
        return new Label(UUID.randomUUID().toString().substring(0, 8), pid + "@" + startTime(pid));
    }

    Map<String, String> asMap() {
        return Map.of(RUN, run, OWNER, owner);
    }

    /** Returns true if the owning process is still running. A pid can be reused, but not with the same start time. */
    static boolean isAlive(String owner) {
        String[] parts = owner.split("@", 2);
        return parts.length == 2 && startTime(Long.parseLong(parts[0])).equals(parts[1]);
    }

    /** Returns the start time of the process (field 22 in proc(5)), or "gone" if there is no such process. */
    private static String startTime(long pid) {
        try {
            String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
            return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[19];
        } catch (IOException gone) {
            return "gone";
        }
    }
}
