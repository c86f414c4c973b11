package io.quorate.agent.postgres.monitor;

import io.quorate.agent.observation.HealthCondition;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Checks that the agent can start the programs that stop and start PostgreSQL. A package update can break them under a running server. */
public record ProgramCheck(ServerContext context) {
    static final String TOPIC = "programs";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** Runs the programs, and reports a failure in the status until a later check succeeds. A slow program is not a failure. */
    public Optional<String> run() throws InterruptedException {
        Optional<String> failure = failure("postgres");
        if (failure.isEmpty()) {
            failure = failure("pg_ctl");
        }
        context.problems()
                .report(
                        TOPIC,
                        ProblemCode.PROGRAMS_UNAVAILABLE,
                        failure.stream().toList());
        return failure;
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

    private Optional<String> failure(String program) throws InterruptedException {
        try {
            ProgramRun run = context.programs().tryProgram(program, TIMEOUT);
            return run.isSuccess() || run.isTimedOut() ? Optional.empty() : Optional.of(program + " " + run.summary());
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}
