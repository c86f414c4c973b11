package io.quorate.chaos.lab;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.Network;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes the resources of runs whose process has exited: first containers, then networks, then mounted disks. */
final class Leftovers {
    private static final Logger LOG = LoggerFactory.getLogger(Leftovers.class);

    private static final Path LOCK = Path.of(System.getProperty("java.io.tmpdir"), "quorate-lab.lock");

    private final DockerClient docker;

    Leftovers(DockerClient docker) {
        this.docker = docker;
    }

    /**
     * Removes the leftovers under a file lock, so that concurrent processes do not try to remove the same resources.
     */
    void removeOrphans() {
        try (FileChannel channel = FileChannel.open(LOCK, CREATE, WRITE)) {
            var _ = channel.lock();
            remove();
        } catch (IOException e) {
            throw new UncheckedIOException("could not lock file " + LOCK, e);
        }
    }

    private void remove() {
        for (Container container : docker.listContainersCmd()
                .withShowAll(true)
                .withLabelFilter(List.of(Label.OWNER))
                .exec()) {
            if (isOrphan(container.getLabels())) {
                LOG.atInfo()
                        .addKeyValue("container", container.getId())
                        .log("removing a container that a dead run left behind");
                remove(container.getId());
            }
        }
        for (Network network : docker.listNetworksCmd().exec()) {
            Map<String, String> labels = network.getLabels();
            if (labels != null && isOrphan(labels)) {
                docker.removeNetworkCmd(network.getId()).exec();
            }
        }
        removeMounts();
        ProcessorShare.removeOrphans();
    }

    private void remove(String id) {
        docker.removeContainerCmd(id).withForce(true).withRemoveVolumes(true).exec();
    }

    /** Unmounts the disks of dead runs. Disks are mounted below a directory whose name identifies the owner. */
    private static void removeMounts() {
        for (String line : Command.run("cat", "/proc/mounts").split("\n", -1)) {
            String[] fields = line.split(" ", -1);
            if (fields.length > 1 && fields[0].startsWith("/dev/loop") && LabDirectory.isOrphan(fields[1])) {
                LOG.atInfo().addKeyValue("mount", fields[1]).log("unmounting a disk that a dead run left behind");
                Command.run("umount", fields[1]);
            }
        }
    }

    private static boolean isOrphan(Map<String, String> labels) {
        String owner = labels.get(Label.OWNER);
        return owner != null && !Label.isAlive(owner);
    }
}
