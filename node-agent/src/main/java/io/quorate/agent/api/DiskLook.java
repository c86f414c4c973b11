package io.quorate.agent.api;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.os.DataVolumes;
import io.quorate.agent.os.Volume;
import io.quorate.proto.v1.DiskFigures;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Measures the free space on the volumes that this node writes to. The measurement blocks while a disk hangs. */
final class DiskLook {
    private final AgentConfig config;

    DiskLook(AgentConfig config) {
        this.config = config;
    }

    private List<Place> places() throws IOException {
        List<Place> places = new ArrayList<>();
        if (config.postgres().isPresent()) {
            DataVolumes.of(config.postgres().get().data()).forEach((use, path) -> places.add(new Place(use, path, 0)));
        }
        places.add(new Place("state", config.directories().state(), 0));
        places.add(new Place("raft", config.directories().raft(), config.raft().minFreeSpaceBytes()));
        return places;
    }

    private record Place(String use, Path path, long leastBytes) {}

    /**
     * Returns the free and total space of each volume.
     *
     * @throws IOException if a file system cannot be queried; the message names the directory
     */
    List<DiskFigures> take() throws IOException {
        List<DiskFigures> disks = new ArrayList<>();
        for (Place place : places()) {
            Volume volume = Volume.of(place.path());
            disks.add(DiskFigures.newBuilder()
                    .setUse(place.use())
                    .setPath(place.path().toString())
                    .setFreeBytes(volume.freeBytes())
                    .setTotalBytes(volume.totalBytes())
                    .setLeastBytes(place.leastBytes())
                    .build());
        }
        return disks;
    }
}
