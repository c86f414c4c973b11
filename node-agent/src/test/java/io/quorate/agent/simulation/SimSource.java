package io.quorate.agent.simulation;

import io.quorate.agent.core.decision.standbycluster.DemotionCheck;
import io.quorate.agent.core.decision.standbycluster.PromotionCheck;
import io.quorate.agent.core.decision.standbycluster.RoleChange;
import io.quorate.agent.core.decision.standbycluster.SourceHost;
import io.quorate.agent.core.decision.standbycluster.SourceSurvey;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SourceServer;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Simulates the probes of the package {@code source} for one cluster, and passes their results to the real decisions. */
record SimSource(World world, World other) {
    /** Lets the agents take turns in recording the upstream, for the rest of the run. */
    void watch() {
        if (world.newest().isFollowing() || world.newest().isDemoting()) {
            survey(anyHost()).flatMap(SourceSurvey::report).ifPresent(this::propose);
        }
        world.events().after(world.dice().millis(100, 700), this::watch);
    }

    void demote() {
        survey(anyHost())
                .flatMap(survey -> new DemotionCheck(survey, other.asSource(), false, Optional.of(List.of()))
                        .run()
                        .command())
                .ifPresent(this::propose);
    }

    /** Checks a promotion on any node and then on the candidate that it names, without proposing it. */
    Optional<RoleChange> checkPromotion(boolean isConfirmed) {
        return checkPromotion(anyHost(), isConfirmed)
                .flatMap(first -> first.node().isPresent()
                        ? checkPromotion(world.host(first.node().get()), isConfirmed)
                        : Optional.of(first));
    }

    private Optional<RoleChange> checkPromotion(Host host, boolean isConfirmed) {
        Wal wal = host.postgres().disk.flushedWal();
        return survey(host)
                .filter(any -> host.postgres().isRunning())
                .map(survey -> new PromotionCheck(
                                survey,
                                host.id(),
                                survey.view()
                                        .positionOf(host.id())
                                        .filter(wal.end()::equals)
                                        .flatMap(end -> wal.shutdownCheckpoint()),
                                Optional.empty(),
                                isConfirmed,
                                false,
                                "a test")
                        .run());
    }

    /** Proposes the command after a delay, in which the answers of the hosts can become outdated. */
    void propose(SourceCommand command) {
        world.events()
                .after(
                        world.dice().usuallyMillis(1, 100),
                        () -> world.submit(world.parts().proposed(command, world)));
    }

    private Host anyHost() {
        return world.host(world.dice().oneOf(world.servers()).node);
    }

    private Optional<SourceSurvey> survey(Host host) {
        return host.agent()
                .filter(agent -> agent.process().isRunning())
                .map(agent -> new SourceSurvey(
                        new ClusterView(
                                host.raft().applied().state(), agent.view().statuses(), SeenStatus.FRESH),
                        other.servers().stream()
                                .map(server -> ask(host, server))
                                .toList()));
    }

    private SourceHost ask(Host from, SimPostgres server) {
        String address = other.newest().latestMember(server.node).orElseThrow().postgresAddress();
        if (!server.respondsTo(server) || !world.network().isOpenBothWays(from.id(), server.node)) {
            return new SourceHost.Unknown(address, "does not respond", SourceHost.Cause.SILENT);
        }
        Wal wal = server.disk.flushedWal();
        Set<NodeId> follows = server.demotedAt().isPresent()
                ? world.newest().members().keySet()
                : server.upstream().filter(other::isRemote).map(Set::of).orElse(Set.of());
        return world.parts()
                .sourceHost(
                        new SourceHost.Known(
                                new SourceServer(address, server.isWritable(), wal.end(), wal.forks()),
                                server.disk.systemIdentifier.orElseThrow(),
                                15,
                                true,
                                follows,
                                server.demotedAt()),
                        world);
    }
}
