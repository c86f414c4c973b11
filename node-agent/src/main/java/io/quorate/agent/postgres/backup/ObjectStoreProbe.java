package io.quorate.agent.postgres.backup;

import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.common.Quantities;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/**
 * Finds out within seconds why an object store cannot be used. pgBackRest retries silently for up to ten times its
 * {@code io-timeout}, which is ten minutes by default, before it reports even a refused connection.
 *
 * <p>The probe requests one file that does not exist. If that takes long, it sends a second request with a short
 * {@code io-timeout} to learn the error. A timeout of the second request proves nothing, because the store may be slow.
 */
public final class ObjectStoreProbe {
    /** Maps each type of object store to the option that names its bucket. */
    private static final Map<String, String> BUCKET_OPTIONS =
            Map.of("s3", "repo-s3-bucket", "gcs", "repo-gcs-bucket", "azure", "repo-azure-container");

    private static final Duration USUAL_ANSWER = Duration.ofSeconds(1);
    private static final Duration SECOND_REQUEST = Duration.ofSeconds(8);

    /** The exit code of {@code repo-get --ignore-missing} for a file that does not exist. */
    private static final int MISSING = 1;

    private static final int INVALID_OPTION = 32;

    /** Matches a timeout in any attempt. A host can have one address that refuses connections, and another that is slow. */
    private static final Pattern TIMEOUT = Pattern.compile("timeout (after|connecting)");

    private static final String ERROR_START = "ERROR: ";

    private final ServerContext context;
    private final BackupPlan plan;

    public ObjectStoreProbe(ServerContext context, BackupPlan plan) {
        this.context = context;
        this.plan = plan;
    }

    /**
     * Returns a message with the store's name and its error. Returns empty if the store answers, or if the repository is
     * not known to be an object store.
     *
     * @param limit how long the store may take to answer one request
     */
    public Optional<String> failure(Duration limit) throws OperationFailed, InterruptedException {
        Optional<String> type = option("repo-type").filter(BUCKET_OPTIONS::containsKey);
        Optional<String> error = type.isPresent() ? error(limit) : Optional.empty();
        return error.isPresent()
                ? Optional.of("could not read " + name(type.orElseThrow()) + ": " + error.get())
                : Optional.empty();
    }

    private Optional<String> error(Duration limit) throws OperationFailed, InterruptedException {
        FutureTask<ProgramRun> first = new FutureTask<>(() -> request(List.of(), limit));
        DaemonThreads.create("object-store-probe", first).start();
        try {
            Optional<String> timeout = Optional.empty();
            if (!finishesSoon(first)) {
                ProgramRun second = impatientRequest();
                if (isAnswered(second)) {
                    return Optional.empty();
                }
                boolean hasError = !second.isTimedOut() && second.exitCode() != INVALID_OPTION;
                if (hasError && TIMEOUT.matcher(second.output()).find()) {
                    timeout = Optional.of(cause(second));
                } else if (hasError && !first.isDone()) {
                    return Optional.of(cause(second));
                }
            }
            ProgramRun run = first.get();
            if (run.isTimedOut()) {
                return Optional.of(silence(limit, timeout));
            }
            return isAnswered(run) ? Optional.empty() : Optional.of(cause(run));
        } catch (ExecutionException e) {
            throw new OperationFailed("could not test the object store", e);
        } finally {
            first.cancel(true);
        }
    }

    /** Sends a request that fails within about 5 s. pgBackRest 2.55 rejects a fraction, and 2.45 takes "500ms" for a long time. */
    private ProgramRun impatientRequest() throws OperationFailed, InterruptedException {
        ProgramRun run = request(List.of("--io-timeout=0.5"), SECOND_REQUEST);
        return run.exitCode() == INVALID_OPTION ? request(List.of("--io-timeout=500ms"), SECOND_REQUEST) : run;
    }

    private static boolean finishesSoon(FutureTask<ProgramRun> request)
            throws ExecutionException, InterruptedException {
        try {
            var _ = Deadline.in(USUAL_ANSWER).await(request);
            return true;
        } catch (TimeoutException stillRunning) {
            return false;
        }
    }

    /** Describes a store that does not answer. pgBackRest's message shows whether it accepts connections. */
    private static String silence(Duration limit, Optional<String> timeout) {
        return "no answer within " + Quantities.of(limit)
                + timeout.map(text -> " (" + text.replaceFirst(" after [0-9]+ms", "") + ")")
                        .orElse("")
                + "; if the store is only slow, raise " + RepositoryTimeout.HOW_TO_RAISE;
    }

    private static boolean isAnswered(ProgramRun run) {
        return run.isSuccess() || (!run.isTimedOut() && run.exitCode() == MISSING);
    }

    private static String cause(ProgramRun run) {
        int start = run.output().indexOf(ERROR_START);
        return start < 0
                ? "pgbackrest " + run.summary()
                : PgBackRestOutput.cause(
                        run.output().substring(start + ERROR_START.length()).replaceFirst("^\\[[0-9]+]: ", ""));
    }

    private ProgramRun request(List<String> options, Duration limit) throws OperationFailed, InterruptedException {
        List<String> arguments = new ArrayList<>(options);
        arguments.addAll(List.of(plan.repoOption(), "--log-level-console=off", "--log-level-stderr=error"));
        arguments.addAll(List.of("--raw", "--ignore-missing", "backup/" + plan.stanza() + "/quorate-probe"));
        return run("repo-get", arguments, limit);
    }

    private String name(String type) throws OperationFailed, InterruptedException {
        return type + " bucket \""
                + option(BUCKET_OPTIONS.getOrDefault(type, "")).orElse("") + "\""
                + option("repo-" + type + "-endpoint")
                        .map(endpoint -> " at " + endpoint)
                        .orElse("");
    }

    /** Returns empty also if the configuration is invalid. The command that follows the probe reports that at once. */
    private Optional<String> option(String name) throws OperationFailed, InterruptedException {
        return PgBackRestOutput.optionValue(
                run("help", PgBackRestOutput.helpArguments("info", name), plan.timeout())
                        .output(),
                name,
                plan.repo());
    }

    private ProgramRun run(String name, List<String> arguments, Duration limit)
            throws OperationFailed, InterruptedException {
        List<String> command = new ArrayList<>(List.of("pgbackrest", name));
        command.addAll(plan.locationOptions());
        command.addAll(arguments);
        return context.programs().runExternal(command, Deadline.in(limit), line -> {});
    }
}
