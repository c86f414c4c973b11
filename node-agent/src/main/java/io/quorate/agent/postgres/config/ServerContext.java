package io.quorate.agent.postgres.config;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.datadir.DataIncarnation;
import io.quorate.agent.postgres.datadir.LatestClusterState;
import io.quorate.agent.postgres.datadir.NeededVolumes;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.SettingsFiles;
import io.quorate.agent.postgres.datadir.SlotMarks;
import io.quorate.agent.postgres.datadir.TlsAcceptance;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.session.Secrets;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.agent.postgres.wal.HistoryFiles;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.SourceServer;
import java.io.IOException;
import java.util.Optional;

/** Holds the components that all operations on one server share. */
public record ServerContext(
        ServerConfig settings,
        ServerAccount account,
        ServerFiles files,
        DurableFiles writer,
        StandingFence fence,
        HistoryFiles history,
        UnfinishedRejoin rejoin,
        UserFiles userFiles,
        SettingsFiles shared,
        SlotMarks slotMarks,
        LiveSettings live,
        Secrets secrets,
        PostgresPrograms programs,
        ServerSessions sessions,
        ServerProcesses processes,
        Problems problems,
        DataIncarnation incarnation,
        NeededVolumes volumes,
        TlsAcceptance tlsAcceptance,
        LatestClusterState cluster) {

    public static ServerContext of(ServerConfig settings, ServerAccount account, ServerProcesses processes) {
        return of(settings, account, processes, UnfinishedRejoin.Hook.NONE);
    }

    public static ServerContext of(
            ServerConfig settings, ServerAccount account, ServerProcesses processes, UnfinishedRejoin.Hook hook) {
        ServerFiles files = new ServerFiles(
                settings.data().toAbsolutePath(), settings.state().toAbsolutePath());
        DurableFiles writer = DurableFiles.ownedBy(FileOwner.of(files.data()));
        UnfinishedRejoin rejoin = new UnfinishedRejoin(files, writer, hook);
        Problems problems = new Problems();
        LatestClusterState cluster = new LatestClusterState();
        SettingsFiles shared = new SettingsFiles(files, writer);
        UserFiles userFiles = new UserFiles(settings, files, writer, shared, cluster);
        return new ServerContext(
                settings,
                account,
                files,
                writer,
                new StandingFence(files.data()),
                new HistoryFiles(files.data()),
                rejoin,
                userFiles,
                shared,
                new SlotMarks(files.slotMarks(), writer),
                new LiveSettings(settings, files, userFiles, writer, cluster),
                new Secrets(settings.secrets()),
                new PostgresPrograms(settings, account, files),
                new ServerSessions(settings, files, problems),
                processes,
                problems,
                new DataIncarnation(files, writer, rejoin, problems),
                new NeededVolumes(files, writer, rejoin),
                new TlsAcceptance(),
                cluster);
    }

    /** Returns the name of this node's replication slot on the primary. */
    public String ownSlot() {
        return UpstreamConfig.slotOf(settings.node(), cluster.moves());
    }

    /** Returns a message if this node and a source have used one timeline number for two promotions, which pg_rewind can overlook. */
    public Optional<String> historyConflict(TimelineHistory upstream) throws IOException {
        return cluster.standby().isEmpty()
                ? Optional.empty()
                : history.newest()
                        .flatMap(upstream::conflictWith)
                        .map(
                                timeline -> "timeline " + timeline
                                        + " has another history on this node than on its upstream, so the node needs a new clone");
    }

    /** Works like {@link #historyConflict} for the source's history as the Raft log records it. */
    public Optional<String> conflictWithSource() throws IOException {
        Optional<SourceServer> source = cluster.get().flatMap(ClusterState::sourceServer);
        return source.isPresent() ? historyConflict(TimelineHistory.of(source.get())) : Optional.empty();
    }
}
