package io.quorate.agent.api.grpc;

import io.quorate.agent.config.Address;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.monitor.LastWalMessage;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.transport.HostName;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Looks for any sign that another member is running, as seen from this node.
 *
 * @param threads runs the checks that block
 * @param timeout how long the member's agent and server have to respond
 */
record MemberProbe(NodeId self, Supplier<ClusterView> views, Receiver receiver, Executor threads, Duration timeout) {
    private static final Duration POLL = Duration.ofMillis(250);

    /** Reads what this node's WAL receiver has last had from a member. */
    @FunctionalInterface
    interface Receiver {
        Optional<LastWalMessage> lastFrom(NodeId member) throws IOException;
    }

    /** Returns a description of each response, and of each check that could not be made. */
    CompletableFuture<List<String>> objections(Member member) {
        ClusterView view = views.get();
        // The last report of a host that has just failed is still recent, so only a later report counts.
        Duration untilStale = view.seen(member.id())
                .map(seen -> view.reachableWithin().minus(seen.age()).plusMillis(1))
                .orElse(Duration.ZERO);
        return after(untilStale)
                .thenCompose(_ -> views.get().isReachable(member.id())
                        ? CompletableFuture.completedFuture(List.of(reports(member)))
                        : probe(member));
    }

    private CompletableFuture<List<String>> probe(Member member) {
        Optional<Lsn> before = receivedFrom(member);
        List<CompletableFuture<Optional<String>>> checks = new ArrayList<>();
        checks.addAll(probePort("the agent of " + member.id(), member.apiAddress()));
        checks.addAll(probePort("PostgreSQL on " + member.id(), member.postgresAddress()));
        // A firewall can reject new connections at once and keep the replication connection open.
        CompletableFuture<Void> observed =
                after(before.isPresent() ? views.get().reachableWithin() : Duration.ZERO);
        return CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new))
                .thenCombine(observed, (probed, waited) -> {
                    List<String> found = new ArrayList<>();
                    checks.forEach(check -> check.join().ifPresent(found::add));
                    if (views.get().isReachable(member.id())) {
                        found.add(reports(member));
                    }
                    if (receivedFrom(member)
                            .flatMap(now -> before.filter(now::isAfter))
                            .isPresent()) {
                        found.add(self + " still receives WAL from " + member.id());
                    }
                    return found;
                })
                .thenComposeAsync(
                        found -> found.isEmpty()
                                ? awaitKeepalive(member, Optional.empty(), Deadline.in(LastWalMessage.LONGEST_SILENCE))
                                : CompletableFuture.completedFuture(found),
                        threads);
    }

    /**
     * Waits until the WAL receiver gets a message, is disconnected, or has missed a keepalive. An idle primary sends no WAL,
     * and a frozen one keeps its connections. TCP ends the connection to a host that is off within seconds.
     */
    private CompletableFuture<List<String>> awaitKeepalive(
            Member member, Optional<LastWalMessage> before, Deadline end) {
        Optional<LastWalMessage> now;
        try {
            now = receiver.lastFrom(member.id());
        } catch (IOException e) {
            return CompletableFuture.completedFuture(
                    List.of(self + " could not check its WAL receiver: " + FailureText.of(e)));
        }
        if (now.isPresent()
                && before.isPresent()
                && !now.get().time().equals(before.get().time())) {
            return CompletableFuture.completedFuture(List.of(self + " still receives keepalives from " + member.id()));
        }
        return now.isEmpty() || now.get().age().compareTo(LastWalMessage.LONGEST_SILENCE) > 0 || end.hasPassed()
                ? CompletableFuture.completedFuture(List.of())
                : after(POLL).thenCompose(_ -> awaitKeepalive(member, now, end));
    }

    /** Probes every address of the host, because the program need not listen on all of them. */
    private List<CompletableFuture<Optional<String>>> probePort(String program, String text) {
        Address address = Address.parse(text);
        List<InetSocketAddress> targets = HostName.isLiteral(address.host())
                ? List.of(address.toSocketAddress())
                : HostName.of(address.host()).resolve().stream()
                        .map(each -> new InetSocketAddress(each, address.port()))
                        .toList();
        String subject = program + " (" + text + ") ";
        if (targets.isEmpty()) {
            return List.of(CompletableFuture.completedFuture(
                    Optional.of(subject + "could not be checked, because " + self + " cannot resolve the host name")));
        }
        return targets.stream()
                .map(target -> CompletableFuture.supplyAsync(
                        () -> PortProbe.objection(target, timeout)
                                .map(what -> subject + what + " when " + self + " connects"),
                        threads))
                .toList();
    }

    /** Returns the end of this node's WAL if its WAL receiver is connected to the member. */
    private Optional<Lsn> receivedFrom(Member member) {
        return views.get()
                .fresh(self)
                .filter(status -> status.state() == NodeState.STREAMING
                        && status.upstream().equals(Optional.of(member.id())))
                .flatMap(NodeStatus::lsn);
    }

    private static String reports(Member member) {
        return "the agent of " + member.id() + " is reporting its status";
    }

    private CompletableFuture<Void> after(Duration delay) {
        return CompletableFuture.runAsync(
                () -> {}, CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS, threads));
    }
}
