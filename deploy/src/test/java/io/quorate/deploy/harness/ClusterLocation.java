package io.quorate.deploy.harness;

import io.quorate.deploy.PortBases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * The directory and ports of a test cluster.
 *
 * @param folder the parent directory, which is also the home directory of the user who runs the scripts
 * @param portBase the value for {@code up --port-base}
 * @param isKept whether the location is reused by the next cluster
 */
public record ClusterLocation(Path folder, int portBase, boolean isKept) {
    private static final int MAX_JOINING_NODES = 3;

    public static ClusterLocation singleUse(int nodes) throws IOException {
        return make(nodes, false);
    }

    static ClusterLocation reusable(int nodes) throws IOException {
        return make(nodes, true);
    }

    private static ClusterLocation make(int nodes, boolean isKept) throws IOException {
        int portBase = PortBases.free(nodes + MAX_JOINING_NODES);
        Path folder = Files.createTempDirectory("quorate").toRealPath();
        // The user that runs PostgreSQL must be able to traverse the directory.
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        return new ClusterLocation(folder, portBase, isKept);
    }

    Path directory() {
        return folder.resolve("c");
    }

    /** Removes the folder, unless it is reused. Called after a cluster has stopped and removed its own files. */
    public void cleanUp() throws IOException {
        if (!isKept) {
            LocalCluster.remove(folder);
        }
    }
}
