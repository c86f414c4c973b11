package io.quorate.agent.api.grpc;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.os.DataVolumes;
import io.quorate.agent.os.Volume;
import io.quorate.proto.v1.DiskFigures;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Measures the free space on the volumes that this node writes to. The measurement blocks while a disk hangs. */
final class DiskSpaceProbe {
    private final AgentConfig config;

    DiskSpaceProbe(AgentConfig config) {
        this.config = config;
    }

    private List<Location> locations() throws IOException {
        List<Location> locations = new ArrayList<>();
        if (config.postgres().isPresent()) {
            DataVolumes.of(config.postgres().get().data())
                    .forEach((use, path) -> locations.add(new Location(use, path, 0)));
        }
        locations.add(new Location("state", config.directories().state(), 0));
        locations.add(
                new Location("raft", config.directories().raft(), config.raft().minFreeSpaceBytes()));
        return locations;
    }

    private record Location(String use, Path path, long minimumFreeBytes) {}

    /**
     * Returns the free and total space of each volume.
     *
     * @throws IOException if a file system cannot be queried; the message names the directory
     */
    List<DiskFigures> measure() throws IOException {
        List<DiskFigures> disks = new ArrayList<>();
        for (Location location : locations()) {
            Volume volume = Volume.of(location.path());
            disks.add(DiskFigures.newBuilder()
                    .setUse(location.use())
                    .setPath(location.path().toString())
                    .setFreeBytes(volume.freeBytes())
                    .setTotalBytes(volume.totalBytes())
                    .setLeastBytes(location.minimumFreeBytes())
                    .build());
        }
        return disks;
    }
}
