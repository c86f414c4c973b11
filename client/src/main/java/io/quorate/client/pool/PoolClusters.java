package io.quorate.client.pool;

import io.quorate.client.AccessFile;
import io.quorate.client.Outcome;
import io.quorate.client.PrimaryWatch;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.pool.ClusterFiles.Choice;
import io.quorate.proto.v1.PrimaryNews;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Checks and installs the one or two clusters of a pool for the setup, which never changes a stored choice. */
final class PoolClusters {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final String POOL_ROLE_UNSUPPORTED =
            "a pool certificate requires Raft log format " + FormatWait.POOL_ROLE_FORMAT
                    + ": upgrade and start all agents, and end any 'quorate-agent hold-format'. Until then, use a certificate from 'quorate-agent access NAME --renewable'";

    private final Invocation invocation;
    private final ClusterFiles files;
    private final Optional<AccessFile> given;
    private final Optional<AccessFile> other;
    private final List<String> names = new ArrayList<>();
    private boolean usesOther;

    /** Reads the stored choice. Without a given certificate, the second cluster of an earlier run stays. */
    PoolClusters(Invocation invocation, Path databases, Optional<AccessFile> given) throws IOException {
        this.invocation = invocation;
        this.files = new ClusterFiles(databases);
        this.given = given;
        this.other = given.isPresent() ? given : files.readOther();
        if (given.isPresent() && !PoolCertificate.of(given.get()).isPool()) {
            throw new IOException(given.get().path()
                    + " is not a pool certificate: run 'quorate-agent access NAME --pool' on a node of that cluster");
        }
        if (other.isPresent() && !Collections.disjoint(other.get().endpoints(), invocation.requiredEndpoints())) {
            throw new IOException("this is the pool's second cluster: pass the first one with --access, or delete "
                    + databases + ".* to start again with only this cluster");
        }
        names.add(ClusterFiles.nameOfFirst(invocation.accessFile()));
        other.ifPresent(access -> names.add(access.nameBeside(names.get(0))));
        Optional<String> chosen = files.readChoice().map(Choice::cluster).filter(names::contains);
        if (chosen.isEmpty() && Files.exists(files.choice())) {
            throw new IOException(files.choice() + " does not choose cluster " + String.join(" or ", names)
                    + ": delete that file to move the pool's clients to " + names.get(0));
        }
        this.usesOther = chosen.isPresent() && !chosen.get().equals(names.get(0));
    }

    static PrimaryWatch watch(AccessFile access, Invocation invocation) throws IOException {
        return new PrimaryWatch(access.endpoints(), Optional.of(access.credentials()), invocation::progress);
    }

    /** Returns the file with the agents of the cluster that is in use. */
    Path agentsFile() {
        return usesOther ? files.otherAgents() : KnownAgents.beside(files.databases());
    }

    /**
     * Finds the primary of the cluster that is in use. The unused one may be lost, and is checked only with --other-access.
     *
     * @param isPool whether the certificate for the first cluster is a pool certificate
     */
    Outcome<PrimaryNews> findPrimary(boolean isPool) throws IOException, InterruptedException {
        boolean isOpen = given.isPresent() && Files.notExists(files.choice());
        Outcome<PrimaryNews> primary = await(
                usesOther,
                isPool || usesOther,
                news -> news.getPrimary().getFirstHand() || (isOpen && news.getFollowing()),
                "no agent reported that it is the primary: see 'clusterctl status'"
                        + (other.isPresent() ? " for cluster " + names.get(usesOther ? 1 : 0) : ""));
        if (!(primary instanceof Outcome.Done<PrimaryNews> found)) {
            return primary;
        }
        requireSameCluster(found.value().getApiAddressesList());
        if (given.isEmpty()) {
            return primary;
        }
        if (!found.value().getSupportsPoolRole()) {
            return new Outcome.Refused<>("--other-access requires Raft log format " + FormatWait.POOL_ROLE_FORMAT
                    + " in both clusters: upgrade all agents");
        }
        return await(
                        !usesOther,
                        true,
                        news -> news.getSystemIdentifier() != 0
                                && (found.value().hasPrimary()
                                        || news.getPrimary().getFirstHand()),
                        "no agent of cluster " + names.get(usesOther ? 0 : 1)
                                + (found.value().hasPrimary() ? " reported its data" : " reported a primary")
                                + ": see 'clusterctl status' there")
                .then(news -> news.getSystemIdentifier() == found.value().getSystemIdentifier()
                        ? (isOpen ? choose(found.value(), news) : primary)
                        : new Outcome.Refused<>("the clusters " + String.join(" and ", names)
                                + " have different system identifiers: expected a cluster and its standby cluster"));
    }

    /** Makes the first choice, unless one of the primaries could be a rehearsal or a lost site that has returned. */
    private Outcome<PrimaryNews> choose(PrimaryNews first, PrimaryNews second) {
        usesOther = first.getDemotedTimeline() != 0
                && first.getDemotedTimeline() == second.getPrimary().getProvenDemotionTimeline();
        if (usesOther || second.getFollowing()) {
            return new Outcome.Done<>(usesOther ? second : first);
        }
        return new Outcome.Refused<>(
                first.getFollowing()
                        ? names.get(0) + " is a standby cluster: exchange the files of --access and --other-access"
                        : "neither " + String.join(" nor ", names)
                                + " is a standby cluster: demote one of them, or pass only the right one, with --access");
    }

    /** Uses the controller's own call, which also shows that the agents accept the certificate for it. */
    private Outcome<PrimaryNews> await(
            boolean isOther, boolean isPool, Predicate<PrimaryNews> condition, String otherwise)
            throws IOException, InterruptedException {
        long end = System.nanoTime() + invocation.timeout(TIMEOUT).toNanos();
        Optional<String> unsupported = Optional.empty();
        try (PrimaryWatch watch = isOther ? watch(other.orElseThrow(), invocation) : invocation.watchPrimary()) {
            while (System.nanoTime() - end < 0 && watch.refusal().isEmpty()) {
                for (PrimaryNews news : watch.next(Duration.ofMillis(100))) {
                    // A new cluster needs a few seconds to switch to the latest format, so keep waiting.
                    unsupported =
                            Optional.of(POOL_ROLE_UNSUPPORTED).filter(why -> isPool && !news.getSupportsPoolRole());
                    if (condition.test(news) && unsupported.isEmpty()) {
                        return new Outcome.Done<>(news);
                    }
                }
            }
            return unsupported
                    .or(() -> watch.refusal()
                            .map(why ->
                                    isPool ? why + " (agents of earlier versions reject all pool certificates)" : why))
                    .<Outcome<PrimaryNews>>map(Outcome.Refused::new)
                    .orElseGet(() -> new Outcome.Unreached<>(otherwise));
        }
    }

    /** Fails if the controller has followed a cluster that has none of these agents, because its clients would move. */
    private void requireSameCluster(List<String> agents) throws IOException {
        Path file = agentsFile();
        Optional<String> known = PoolFiles.read(file).lines().skip(1).findFirst();
        if (known.isPresent() && Stream.of(known.get().split(",", -1)).noneMatch(agents::contains)) {
            throw new IOException("this PgBouncer serves the cluster with the agents " + known.get()
                    + ": use --directory and --port for a second pool, or delete " + file
                    + " to move its clients to this cluster");
        }
    }

    void install(PoolFiles owner) throws IOException {
        if (other.isPresent() && Files.notExists(files.choice())) {
            files.write(new Choice(names.get(usesOther ? 1 : 0), 0, names), owner);
        }
        if (given.isPresent()) {
            owner.write(files.otherCertificate(), given.get().text());
        }
        if (other.isPresent()) {
            invocation.progress("the pool knows the clusters " + String.join(" and ", names) + ", and uses "
                    + names.get(usesOther ? 1 : 0));
        }
    }
}
