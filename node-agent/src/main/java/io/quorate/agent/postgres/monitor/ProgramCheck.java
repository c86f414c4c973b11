package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.common.ProblemCode;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Checks that the agent can start the programs that stop and start PostgreSQL. A package update can break them under a running server. */
public record ProgramCheck(ServerContext context) {
    static final String TOPIC = "programs";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /**
     * Runs the programs, and returns why they are not known to work. The status shows a failure until a later check succeeds. A timeout
     * leaves the status unchanged, because the host may only be overloaded.
     */
    public Optional<String> run() throws InterruptedException {
        for (String program : List.of("postgres", "pg_ctl")) {
            try {
                ProgramRun run = context.programs().tryProgram(program, TIMEOUT);
                if (!run.isSuccess()) {
                    Optional<String> failure = Optional.of(program + " " + run.summary());
                    return run.isTimedOut() ? failure : report(failure);
                }
            } catch (IOException e) {
                return report(Optional.of(FailureText.of(e)));
            }
        }
        return report(Optional.empty());
    }

    public boolean hasFailed() {
        return !context.problems().reported(TOPIC).isEmpty();
    }

    /** Fails an operation that would stop the server and then be unable to start it. */
    public void require() throws OperationNotStarted, InterruptedException {
        Optional<String> failure = run();
        if (failure.isPresent()) {
            throw new OperationNotStarted(
                    HealthCondition.PROGRAMS_UNAVAILABLE.issue(failure.get()).text());
        }
    }

    private Optional<String> report(Optional<String> failure) {
        context.problems()
                .report(
                        TOPIC,
                        ProblemCode.PROGRAMS_UNAVAILABLE,
                        failure.stream().toList());
        return failure;
    }
}
