package io.quorate.agent.os.scheduling;

import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides the control group that was delegated to the agent into the subgroups {@code agent} and {@code postgres}. All sessions together
 * then compete with the agent and the guards as a single entity. Every step can be repeated by the next agent.
 */
final class DelegatedGroups {
    private static final Logger LOG = LoggerFactory.getLogger(DelegatedGroups.class);
    private static final String AGENT = "agent";
    private static final String PROCESSES = "cgroup.procs";
    private static final List<String> CONTROLLERS = List.of("cpu", "memory", "io");

    /**
     * The maximum number of passes. Processes that fork while they are being moved leave children behind, which the
     * next pass finds.
     */
    private static final int MAX_PASSES = 10;

    /** The agent's group has four times the default weight. The kernel offers only the files of the controllers that it has. */
    private static final Map<String, String> AGENT_SETTINGS = Map.of(
            "cpu.shares", "4096",
            "cpu.weight", "400",
            "io.weight", "400",
            "io.bfq.weight", "400",
            "memory.min", "320M",
            "memory.swap.max", "0");

    private final Path base;
    private final boolean isUnified;

    /**
     * Creates a view of the delegated control group.
     *
     * @param own the agent's current group: the delegated one, or its subgroup {@code agent} after a restart
     */
    DelegatedGroups(Path own, boolean isUnified) {
        Path parent = own.getParent();
        this.base = own.endsWith(AGENT) && parent != null ? parent : own;
        this.isUnified = isUnified;
    }

    Path serverGroup() {
        return base.resolve("postgres");
    }

    /**
     * Creates the subgroups, moves the processes into them and enables the controllers.
     *
     * @param isServerProcess selects the processes of a server that an earlier agent has left in the delegated group
     */
    void create(LongPredicate isServerProcess) throws IOException {
        if (!Files.isWritable(base.resolve(PROCESSES))) {
            throw new IOException("control group " + base + " is not delegated to this user");
        }
        List<String> controllers = isUnified ? availableControllers() : List.of();
        if (isUnified && controllers.isEmpty()) {
            throw new IOException("control group " + base + " has none of the controllers " + CONTROLLERS);
        }
        Path agent = Files.createDirectories(base.resolve(AGENT));
        Files.createDirectories(serverGroup());
        // The unified hierarchy enables controllers only in a group that has no processes of its own.
        for (int pass = 0; pass < MAX_PASSES && !processesOf(base).isEmpty(); pass++) {
            for (long pid : processesOf(base)) {
                move(pid, isServerProcess.test(pid) ? serverGroup() : agent);
            }
        }
        controllers.forEach(controller -> set(base.resolve("cgroup.subtree_control"), "+" + controller));
        AGENT_SETTINGS.forEach((name, value) -> {
            if (Files.exists(agent.resolve(name))) {
                set(agent.resolve(name), value);
            }
        });
    }

    /** Moves a process of the server into the server's group. */
    void adopt(long pid) throws IOException {
        move(pid, serverGroup());
    }

    private List<String> availableControllers() throws IOException {
        List<String> offered = List.of(
                Files.readString(base.resolve("cgroup.controllers")).strip().split(" ", -1));
        return CONTROLLERS.stream().filter(offered::contains).toList();
    }

    /**
     * Returns the process IDs in the group. A process of another PID namespace is listed as 0, and is skipped because
     * writing 0 would move the agent itself.
     */
    private static List<Long> processesOf(Path group) throws IOException {
        return Files.readAllLines(group.resolve(PROCESSES)).stream()
                .map(Long::valueOf)
                .filter(pid -> pid > 0)
                .toList();
    }

    private static void move(long pid, Path group) throws IOException {
        try {
            write(group.resolve(PROCESSES), Long.toString(pid));
        } catch (IOException e) {
            if (ProcessHandle.of(pid).isPresent()) {
                throw new IOException("could not move process " + pid + " to " + group + ": " + FailureText.of(e), e);
            }
        }
    }

    /**
     * Writes a control group setting, and only logs a failure so that the other settings are still applied. The
     * resulting protection is determined and reported afterwards.
     */
    private static void set(Path file, String value) {
        try {
            write(file, value);
        } catch (IOException e) {
            LOG.atWarn().log("could not write \"{}\" to {}: {}", value, file, FailureText.of(e));
        }
    }

    private static void write(Path file, String value) throws IOException {
        Files.writeString(file, value + "\n", StandardCharsets.US_ASCII, StandardOpenOption.APPEND);
    }
}
