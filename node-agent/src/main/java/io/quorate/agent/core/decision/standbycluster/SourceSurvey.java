package io.quorate.agent.core.decision.standbycluster;

import io.quorate.agent.core.decision.standbycluster.SourceHost.Cause;
import io.quorate.agent.core.decision.standbycluster.SourceHost.Known;
import io.quorate.agent.core.decision.standbycluster.SourceHost.Unknown;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.WalPosition;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The states of the source hosts as one node has just seen them. This class has no side effects.
 *
 * @param view has a state that was read before the hosts were asked, so that a command based on outdated answers is rejected
 */
public record SourceSurvey(ClusterView view, List<SourceHost> hosts) {
    /** Orders positions as the source has written them, because it gives each promotion a higher timeline. */
    static final Comparator<WalPosition> BY_WAL =
            Comparator.comparing(WalPosition::timeline).thenComparing(WalPosition::lsn);

    public SourceSurvey {
        Optional<Long> system = view.state().systemIdentifier();
        hosts = hosts.stream()
                .map(host ->
                        host instanceof Known known && system.isPresent() && known.systemIdentifier() != system.get()
                                ? new Unknown(
                                        known.server().address(),
                                        "has other data: its system identifier is "
                                                + Long.toUnsignedString(known.systemIdentifier()) + " with PostgreSQL "
                                                + known.majorVersion() + ", but the cluster's is "
                                                + Long.toUnsignedString(system.get()),
                                        Cause.OTHER_DATA)
                                : host)
                .toList();
    }

    public Stream<Known> known() {
        return hosts.stream().filter(Known.class::isInstance).map(Known.class::cast);
    }

    public Stream<Unknown> unknown() {
        return hosts.stream().filter(Unknown.class::isInstance).map(Unknown.class::cast);
    }

    /** Returns the hosts that answer with an error, except the servers that this cluster's agents run. */
    List<Unknown> possiblePrimaries() {
        return unknown()
                .filter(host -> host.cause() == Cause.ERROR)
                .filter(host -> host.member()
                        .flatMap(view::fresh)
                        .filter(status -> status.role() != NodeRole.UNKNOWN)
                        .isEmpty())
                .toList();
    }

    /** Returns the primary, or else a standby that receives WAL from an unseen server. */
    public Optional<Known> live() {
        return primary()
                .or(() -> known().filter(host -> host.server().isRelay())
                        .max(Comparator.comparing(this::isRecorded)
                                .thenComparing(host -> host.server().position(), BY_WAL)));
    }

    List<String> descriptions() {
        return hosts.stream().map(SourceHost::describe).toList();
    }

    /** Returns the primary on the latest timeline. */
    public Optional<Known> primary() {
        return known().filter(host -> host.server().isPrimary())
                .max(Comparator.comparing(
                                (Known host) -> host.server().position().timeline())
                        .thenComparing(this::isRecorded));
    }

    Optional<Known> mostAdvanced() {
        return known().max(Comparator.comparing((Known host) -> host.server().position(), BY_WAL)
                .thenComparing(this::isRecorded));
    }

    boolean isRecorded(Known host) {
        return view.state()
                .sourceServer()
                .map(SourceServer::address)
                .equals(Optional.of(host.server().address()));
    }

    boolean isCurrent(Known host) {
        return view.state()
                .sourceServer()
                .filter(last -> last.position()
                        .timeline()
                        .isAfter(host.server().position().timeline()))
                .isEmpty();
    }

    /** Returns true if the recorded host did not answer this node, but still sends WAL to a member. */
    boolean streamsFromUnseenHost() {
        return known().noneMatch(this::isRecorded)
                && view.state().members().keySet().stream().anyMatch(view::streamsFromPrimary);
    }

    /** Returns the update of the upstream, if one is due. Without a primary, a standby of the source supplies the last WAL. */
    public Optional<SourceCommand.Report> report() {
        ClusterState state = view.state();
        if (state.isDemoting()) {
            return known().filter(host -> !state.isDemotionReady() && state.canTakeOver(host.server()))
                    .findFirst()
                    .map(this::reportOf);
        }
        return primary()
                .filter(this::isCurrent)
                .or(() -> live().filter(
                                host -> isCurrent(host) && canRecordRelay() && (isRecorded(host) || hasLostUpstream())))
                .or(() -> mostAdvanced()
                        .filter(host -> isCurrent(host)
                                && state.systemIdentifier().isPresent()
                                && !streamsFromUnseenHost()
                                && isNeeded(host)))
                .or(() -> known().filter(host -> isRecorded(host) && isCurrent(host))
                        .findFirst())
                .map(this::reportOf)
                .filter(report -> state.isFollowing() && !state.sourceServer().equals(Optional.of(report.server())));
    }

    /** Returns true if the source's present or last primary is not among the hosts. */
    public boolean hasUnlistedPrimary() {
        return primary().isEmpty()
                && ((live().isPresent() && unknown().findAny().isEmpty())
                        || view.state()
                                .sourceServer()
                                .filter(SourceServer::hasUnlistedPrimary)
                                .isPresent());
    }

    private boolean canRecordRelay() {
        return view.state().formatVersion() >= SourceServer.RELAY_FORMAT;
    }

    /** Returns false while any node can use the recorded host, so that nodes with different routes do not overrule each other. */
    private boolean hasLostUpstream() {
        return view.state().sourceServer().isEmpty()
                || (!streamsFromUnseenHost()
                        && view.promotableExcept(Optional.empty()).stream()
                                .flatMap(member -> view.fresh(member.id()).stream())
                                .allMatch(status -> status.remarks().problems().stream()
                                        .anyMatch(problem -> problem.code() == ProblemCode.SOURCE_UNAVAILABLE)));
    }

    private SourceCommand.Report reportOf(Known host) {
        return new SourceCommand.Report(
                view.state().lastEpoch(),
                host.systemIdentifier(),
                host.server()
                        .withRelay(host.server().isRelay() && canRecordRelay())
                        .withUnlistedPrimary(hasUnlistedPrimary() && canRecordRelay()));
    }

    /** Returns true if the host has a later timeline than the recorded one, or WAL that a member lacks. */
    private boolean isNeeded(Known host) {
        return view.state()
                        .sourceServer()
                        .map(last -> host.server()
                                .position()
                                .timeline()
                                .isAfter(last.position().timeline()))
                        .orElse(true)
                || view.state().members().keySet().stream()
                        .flatMap(node -> view.positionOf(node).stream())
                        .anyMatch(own -> !own.reaches(host.server().position()));
    }

    /** Returns what is wrong with the source, or with the former source. */
    public Optional<Remark> problem() {
        if (!view.state().isFollowing()) {
            return primary()
                    .map(host -> ProblemCode.SOURCE_IS_PRIMARY.remark(
                            "the source host " + host.server().address() + " is a primary too, on timeline "
                                    + host.server().position().timeline() + ": its writes do not reach this cluster"))
                    .or(() -> possiblePrimaries().stream()
                            .findFirst()
                            .map(host -> ProblemCode.SOURCE_ROLE_UNKNOWN.remark(
                                    "a source host may be a primary too: " + host.describe())));
        }
        if (live().filter(this::isCurrent)
                .filter(host -> host.server().isPrimary() || (isRecorded(host) && canRecordRelay()))
                .isPresent()) {
            return Optional.empty();
        }
        return Optional.of(ProblemCode.SOURCE_UNAVAILABLE.remark(primary()
                .map(host -> "the source's primary " + host.server().address() + " is on the older timeline "
                        + host.server().position().timeline()
                        + ": run 'clusterctl standby-cluster demote' again to be rewound to it")
                .orElseGet(() -> (known().count() == hosts.size()
                                ? "no source host is a primary: "
                                : "could not determine whether the source has a primary: ")
                        + String.join("; ", descriptions()))));
    }
}
