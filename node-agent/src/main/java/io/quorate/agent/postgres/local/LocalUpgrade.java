package io.quorate.agent.postgres.local;

import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.MajorUpgrade;
import io.quorate.agent.postgres.UpgradeOrder;
import io.quorate.agent.postgres.access.Deadline;
import io.quorate.agent.postgres.access.Problems;
import io.quorate.agent.postgres.access.ServerSession;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.lifecycle.Attempts;
import io.quorate.agent.postgres.rejoin.UpgradeCheck;
import io.quorate.agent.postgres.rejoin.UpgradePlaces;
import io.quorate.agent.postgres.rejoin.UpgradeRun;
import io.quorate.agent.process.DataDirectoryProcesses;
import io.quorate.agent.process.ProcessWork;
import io.quorate.agent.process.Progress;
import io.quorate.agent.process.ServerProcesses;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Of the PostgreSQL on this machine. */
final class LocalUpgrade implements MajorUpgrade {
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Duration SHORT = Duration.ofSeconds(10);

    private final ServerContext on;
    private final LocalPostgresServer server;

    LocalUpgrade(ServerContext on, LocalPostgresServer server) {
        this.on = on;
        this.server = server;
    }

    @Override
    public ActionResult<List<String>> prepare(
            UpgradeOrder order, boolean isTrial, Consumer<String> phases, Duration limit) {
        return whileWorking("check the " + name(order), name(order) + " check", limit, deadline -> {
            List<String> obstacles = new UpgradeCheck(on, order).obstacles(deadline);
            if (!obstacles.isEmpty() || !isPrimary()) {
                return obstacles;
            }
            UpgradeRun run = new UpgradeRun(on, order);
            List<String> refusals = run.prepare(isTrial, phases, deadline);
            if (isTrial || !refusals.isEmpty()) {
                run.discard();
            }
            return refusals;
        });
    }

    /** pg_upgrade and a restore mostly wait for temporary servers, which are not their descendants, so those are measured too. */
    private <T> ActionResult<T> whileWorking(String operation, String shownAs, Duration stall, Attempts.Step<T> step) {
        List<ServerProcesses> servers = Stream.of(
                        on.files().upgrading(), on.files().beforeUpgrade())
                .<ServerProcesses>map(DataDirectoryProcesses::new)
                .toList();
        ProcessWork work = new ProcessWork(
                () -> servers.stream().flatMap(each -> each.all().stream()).toList());
        try (Problems.ProgressNote note = on.problems().progressOf(shownAs)) {
            Progress shown = note.showing(work, () -> (work.bytesWritten() >> 20) + " MB written by temporary servers");
            return server.attempt(
                    operation,
                    stall,
                    fixed -> step.run(Deadline.afterIdleProgram(stall).extendedBy(shown)));
        }
    }

    private static String name(UpgradeOrder order) {
        return order.restore().isPresent() ? "restore" : "upgrade";
    }

    private boolean isPrimary() throws SQLException {
        try (ServerSession session = on.sessions().open(Deadline.in(CONNECT))) {
            return !session.isTrue("SELECT pg_is_in_recovery()");
        }
    }

    @Override
    public ActionResult<NewSystem> make(UpgradeOrder order, Duration limit) {
        return whileWorking(name(order), name(order), limit, deadline -> new UpgradeRun(on, order).make(deadline));
    }

    @Override
    public ActionResult<Void> giveUp() {
        return server.attemptVoid("give the upgrade up", SHORT, deadline -> new UpgradePlaces(on).giveUp());
    }
}
