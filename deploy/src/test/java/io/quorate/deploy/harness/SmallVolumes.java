package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Gives a node one tmpfs for its data, its Raft log, its state and its logs. Needs root. */
public final class SmallVolumes implements AutoCloseable {
    private static final String FILLER = "filler";

    private final LocalCluster cluster;
    private final List<Path> mounted = new ArrayList<>();

    public SmallVolumes(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /** Moves a data node that is down to a volume of the given size, such as {@code 600m}. */
    public void mount(String name, String size) throws IOException {
        String home = cluster.node(name).toString();
        String copy = cluster.directory.resolveSibling(name).toString();
        run("cp", "-a", home, copy);
        run("mount", "-t", "tmpfs", "-o", "size=" + size, "none", home);
        mounted.add(cluster.node(name));
        run("cp", "-a", "--no-target-directory", copy, home);
        DataIncarnation.carryOver(cluster.node(name));
    }

    /** Fills the node's volume up to this many free bytes. A failure means that the volume is full already. */
    public static void fill(LocalCluster cluster, String name, long free) {
        long more = cluster.node(name).toFile().getUsableSpace() - free;
        run(
                "sh",
                "-c",
                "head -c " + more + " /dev/zero >>\"$0\"; true",
                cluster.node(name).resolve(FILLER).toString());
    }

    /** Undoes {@link #fill}. */
    public static void free(LocalCluster cluster, String name) throws IOException {
        Files.deleteIfExists(cluster.node(name).resolve(FILLER));
    }

    /** Stops the cluster and removes the volumes. */
    @Override
    public void close() {
        cluster.run("down");
        mounted.forEach(volume -> run("umount", "-l", volume.toString()));
    }

    private static void run(String... command) {
        ProgramRun run = ProgramRun.of(Map.of(), LocalCluster.STARTUP_TIMEOUT, List.of(command));
        assertThat(run.exitCode()).as(run.output()).isZero();
    }
}
