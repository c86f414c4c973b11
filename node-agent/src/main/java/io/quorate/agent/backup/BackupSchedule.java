package io.quorate.agent.backup;

import io.quorate.agent.observation.BackupAlarm;
import io.quorate.agent.observation.BackupReport;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.BackupPlan;
import io.quorate.agent.postgres.DumpPlan;
import io.quorate.agent.postgres.KnownBackups;
import io.quorate.agent.postgres.StoredBackup;
import io.quorate.agent.postgres.local.ServerBackups;
import io.quorate.consensus.model.ClusterState;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Begins what is due on this node, and tells people how things stand. What is due is read off the repository and the dumps' directory, so the next
 * primary goes on. A look waits for neither of them.
 */
final class BackupSchedule implements AutoCloseable {
    private static final Duration LONGEST_STALL = Duration.ofHours(2);
    private static final Duration SOON = Duration.ofSeconds(10);
    private static final Duration AFTER_PROOF = Duration.ofMinutes(10);

    private final ServerBackups server;
    private final Chore backups;
    private final Chore proofs;
    private final Chore dumps;
    private final ArchiveWait archive = new ArchiveWait();
    private volatile Optional<Stock> stock = Optional.empty();
    private volatile Optional<Instant> lastDump = Optional.empty();
    /** What was learnt under other ones counts no more. */
    private volatile String circumstances = "";

    /** @param whenEnded is told when work has ended, on the thread of that */
    BackupSchedule(ServerBackups server, Runnable whenEnded) {
        this.server = server;
        this.backups =
                new Chore("backup", new Chore.Patience(SOON, Duration.ofMinutes(10), 1), System::nanoTime, whenEnded);
        this.proofs = new Chore(
                "proof", new Chore.Patience(AFTER_PROOF, Duration.ofHours(12), 0), System::nanoTime, whenEnded);
        this.dumps = new Chore("dump", new Chore.Patience(SOON, Duration.ofHours(1), 1), System::nanoTime, whenEnded);
    }

    /** Ends what the proof of an earlier agent has left running. Never blocks. */
    void tidy() {
        if (server.isProofLeft()) {
            boolean unused = proofs.offer(phases -> {
                server.tidy();
                return Optional.of("removed what an unfinished proof had left");
            });
        }
    }

    /** On one thread. */
    void look(Duties duties, Optional<BackupPlan> plan, Optional<DumpPlan> ofDumps, Instant now) throws IOException {
        notice(duties);
        ZoneId zone = ZoneId.systemDefault();
        if (duties.isPrimary()) {
            plan.filter(wanted -> backups.hasFailed()
                            || stock.map(known -> known.isLookDue(now, zone)).orElse(true))
                    .ifPresent(wanted -> backups.offer(keeping(duties, wanted, Optional.empty())));
            ofDumps.filter(wanted -> wanted.isDue(lastDump, now, zone))
                    .ifPresent(wanted -> dumps.offer(dumping(wanted)));
        }
        Optional<Instant> own = server.lastProof()
                .filter(proof -> duties.state().systemIdentifier().equals(Optional.of(proof.system())))
                .map(KnownBackups.Proof::at);
        Optional<Duration> ofOthers = duties.proofOfOthers();
        if (plan.isEmpty()
                || ofOthers.filter(age -> !proofs.hasFailedWithin(age)).isPresent()) {
            proofs.forget();
        }
        Optional<Instant> proved =
                Stream.concat(own.stream(), ofOthers.map(now::minus).stream()).max(Instant::compareTo);
        if (duties.isProver() && duties.isThereBackup()) {
            plan.filter(wanted -> proofs.hasFailed() || wanted.isProofDue(proved, now, zone))
                    .ifPresent(wanted -> proofs.offer(proving(wanted)));
        }
        tell(plan.isPresent(), own, alarms(duties, proved, now), now);
    }

    private synchronized void notice(Duties duties) throws IOException {
        ClusterState state = duties.state();
        String present = duties.isPrimary()
                ? state.lastEpoch() + " " + state.systemIdentifier() + " "
                        + state.postgresSettings().number() + " " + server.circumstances()
                : "";
        if (present.isEmpty() || !present.equals(circumstances)) {
            circumstances = present;
            stock = Optional.empty();
            lastDump = Optional.empty();
            backups.forget();
            dumps.forget();
        }
    }

    private Map<BackupAlarm, String> alarms(Duties duties, Optional<Instant> proved, Instant now) throws IOException {
        Map<BackupAlarm, String> all = new EnumMap<>(BackupAlarm.class);
        archive.see(duties.isPrimary() ? server.firstUnarchived() : Optional.empty(), System.nanoTime())
                .ifPresent(why -> all.put(BackupAlarm.ARCHIVE_STUCK, why));
        stock.ifPresent(known -> all.putAll(known.alarms(proved, now, ZoneId.systemDefault())));
        backups.alarm().ifPresent(why -> {
            boolean isFull = why.contains("No space left") || why.contains("quota exceeded");
            all.put(isFull ? BackupAlarm.REPOSITORY_FULL : BackupAlarm.BACKUP_FAILED, why);
        });
        proofs.alarm().ifPresent(why -> all.put(BackupAlarm.PROOF_FAILED, why));
        dumps.alarm().ifPresent(why -> all.put(BackupAlarm.DUMP_FAILED, why));
        return all;
    }

    private void tell(boolean areWanted, Optional<Instant> proved, Map<BackupAlarm, String> alarms, Instant now) {
        Function<Instant, Duration> age = time -> time.isAfter(now) ? Duration.ZERO : Duration.between(time, now);
        BackupReport report = new BackupReport(
                areWanted,
                stock.flatMap(Stock::newest).map(age),
                proved.filter(time -> areWanted).map(age),
                lastDump.map(age),
                stock.flatMap(Stock::free),
                Stream.of(backups, proofs, dumps)
                        .flatMap(chore -> chore.progress().stream())
                        .toList(),
                alarms.keySet());
        server.report(
                report,
                alarms.entrySet().stream()
                        .map(each -> each.getKey().problem(each.getValue()))
                        .toList());
    }

    /** @param type full, diff or incr; empty for the one that is due, if any */
    CompletableFuture<ActionResult<String>> backUp(
            Duties duties, BackupPlan plan, Optional<String> type, Consumer<String> phases) {
        return backups.order(keeping(duties, plan, type), phases);
    }

    CompletableFuture<ActionResult<String>> prove(BackupPlan plan, Consumer<String> phases) {
        return proofs.order(proving(plan), phases);
    }

    private Chore.Work keeping(Duties duties, BackupPlan plan, Optional<String> type) {
        return phases -> server.keep(plan, duties.earlierSystems(), type, watcher(plan, phases), LONGEST_STALL);
    }

    private ServerBackups.Watcher watcher(BackupPlan plan, Consumer<String> phases) {
        String begun = circumstances;
        return new ServerBackups.Watcher() {
            @Override
            public void phase(String words) {
                phases.accept(words);
            }

            @Override
            public void seen(List<StoredBackup> present) {
                Optional<Long> free = plan.repository()
                        .map(File::new)
                        .filter(File::isDirectory)
                        .map(File::getUsableSpace);
                learn(begun, new Stock(plan, present, free, Instant.now()));
            }
        };
    }

    /** A tablespace may have been made while the backup was. */
    private synchronized void learn(String begun, Stock seen) {
        stock = begun.equals(circumstances) ? Optional.of(seen) : Optional.empty();
    }

    private Chore.Work proving(BackupPlan plan) {
        return phases -> Optional.of(server.prove(plan, phases, LONGEST_STALL));
    }

    private Chore.Work dumping(DumpPlan plan) {
        return phases -> {
            Instant now = Instant.now();
            lastDump = server.lastDump(plan, now);
            if (!plan.isDue(lastDump, now, ZoneId.systemDefault())) {
                return Optional.empty();
            }
            phases.accept("under way");
            String made = server.dump(plan, now, LONGEST_STALL);
            lastDump = Optional.of(now);
            return Optional.of(made);
        };
    }

    @Override
    public void close() {
        Stream.of(backups, proofs, dumps).forEach(Chore::close);
    }
}
