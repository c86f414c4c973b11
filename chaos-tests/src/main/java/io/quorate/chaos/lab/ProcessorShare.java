package io.quorate.chaos.lab;

import com.github.dockerjava.api.DockerClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A control group for all containers of a lab. The engine's own group gets only as much CPU time as any single session,
 * however many containers it has. On a busy machine the hosts would then starve, and leases would expire without any
 * fault. In this group each container has its own weight.
 */
final class ProcessorShare implements AutoCloseable {
    private static final Path GROUPS = Path.of("/sys/fs/cgroup");
    /**
     * The cgroup driver that needs this group. With the systemd driver, containers run next to services and do not
     * share one weight.
     */
    private static final String OWN_GROUPS = "cgroupfs";

    private final Optional<String> name;

    private ProcessorShare(Optional<String> name) {
        this.name = name;
    }

    /**
     * Creates the control group, if the engine's cgroup driver needs one.
     *
     * @param lab the name of the lab's directory, which identifies its owner
     * @param containers the number of containers that the lab will have
     */
    static ProcessorShare create(DockerClient docker, String lab, int containers) {
        if (!OWN_GROUPS.equals(docker.infoCmd().exec().getCGroupDriver())) {
            return new ProcessorShare(Optional.empty());
        }
        boolean isCgroupV1 = Files.isDirectory(GROUPS.resolve("cpu"));
        Path group = (isCgroupV1 ? GROUPS.resolve("cpu") : GROUPS).resolve(lab);
        try {
            Files.createDirectory(group);
            // Multiply the default weight of a process or group: see cpu.shares in sched-design-CFS and cpu.weight in
            // cgroup-v2 (Linux documentation).
            Files.writeString(
                    group.resolve(isCgroupV1 ? "cpu.shares" : "cpu.weight"),
                    String.valueOf(containers * (isCgroupV1 ? 1024 : 100)));
        } catch (IOException e) {
            throw new InfrastructureException("could not create control group " + group, e);
        }
        return new ProcessorShare(Optional.of(lab));
    }

    /** Returns the parent group for the containers, or empty to use the engine's default. */
    Optional<String> parent() {
        return name.map(group -> "/" + group);
    }

    static void removeOrphans() {
        directories("lab-*").stream().filter(LabDirectory::isOrphan).forEach(ProcessorShare::remove);
    }

    /** Returns the group directories with this name. The engine creates one for each cgroup controller. */
    private static List<String> directories(String name) {
        return Command.run("find", GROUPS.toString(), "-maxdepth", "2", "-type", "d", "-name", name)
                .lines()
                .toList();
    }

    private static void remove(String directory) {
        Command.run("rmdir", directory);
    }

    /** Removes the control group. Call this only when it has no containers left. */
    @Override
    public void close() {
        name.ifPresent(group -> directories(group).forEach(ProcessorShare::remove));
    }
}
