package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.StandbyProgress;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;

/** Builds the observation that an agent makes of a {@link SimPostgres}. */
final class SimObservation {
    private static final ReceiverState NOT_KNOWN = new ReceiverState(Optional.empty(), true, false);

    private SimObservation() {}

    static ServerObservation of(SimPostgres server, World world) {
        Disk disk = server.disk;
        boolean isSilent = server.isHung() && server.isRunning();
        boolean answers = server.isRunning() && !isSilent && server.process() != ServerProcess.STARTING;
        boolean isStandby = answers && server.process() == ServerProcess.IN_RECOVERY;
        boolean isPrimary = answers && server.process() == ServerProcess.PRIMARY;
        return new ServerObservation(
                disk.directory,
                isSilent ? ServerProcess.UNRESPONSIVE : server.process(),
                server.postmaster(),
                disk.systemIdentifier,
                disk.incarnation,
                position(server, answers),
                isStandby ? Optional.of(Wal.lsn(server.replayed())) : Optional.empty(),
                isSilent ? NOT_KNOWN : receiver(server, world, isStandby),
                isStandby && server.hasReplayedAll(),
                answers ? disk.epoch : Epoch.NONE,
                isPrimary ? replication(server, world) : Replication.NONE,
                disk.isFenced,
                false,
                Optional.empty(),
                answers && server.admitsClients(),
                isPrimary && server.writesHang() && world.isHangNoticed(server.node),
                "15",
                disk.volumes);
    }

    private static Optional<WalPosition> position(SimPostgres server, boolean answers) {
        if (server.isRunning()) {
            return answers ? Optional.of(server.disk.flushedWal().end()) : Optional.empty();
        }
        return server.disk.shutDownAt.filter(end -> server.disk.wasPrimary);
    }

    private static ReceiverState receiver(SimPostgres server, World world, boolean isStandby) {
        return isStandby
                ? new ReceiverState(
                        server.upstream().map(node -> world.isRemote(node) ? Source.NODE : node),
                        server.isStreaming(),
                        server.isStreaming())
                : ReceiverState.STOPPED;
    }

    private static Replication replication(SimPostgres server, World world) {
        List<StandbyProgress> standbys = server.standbys().stream()
                .flatMap(standby -> standby.name().map(epoch -> progress(server, world, standby, epoch)).stream())
                .toList();
        return new Replication(
                Optional.of(server.configured()),
                standbys,
                MoveCounts.NONE,
                Optional.of(server.disk.wal.end().lsn()));
    }

    private static StandbyProgress progress(SimPostgres server, World world, WalStream standby, Epoch epoch) {
        Optional<Integer> flushed =
                world.parts().isSentSeenAsFlushed() ? Optional.of(server.disk.wal.length()) : standby.flushed();
        return new StandbyProgress(standby.standby(), epoch, flushed.map(Wal::lsn), true);
    }
}
