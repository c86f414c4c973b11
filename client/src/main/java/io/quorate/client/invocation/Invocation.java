package io.quorate.client.invocation;

import io.quorate.client.Access;
import io.quorate.client.ClusterClient;
import io.quorate.client.Endpoint;
import io.quorate.client.Outcome;
import io.quorate.client.Patience;
import io.quorate.client.PrimaryWatch;
import io.quorate.client.output.LineWidth;
import io.quorate.client.output.Style;
import io.quorate.client.output.YamlText;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/** One run of clusterctl, as its commands see it: options, connection, output. */
public final class Invocation {
    // Held here, because the logging framework forgets the level of a logger that nobody holds.
    private final Logger transportLogger = Logger.getLogger("io.grpc");
    private final Shell shell;
    private final GlobalOptions options;
    private Optional<Access> access = Optional.empty();
    private boolean isAccessKnown;
    private Timeouts clock = Timeouts.of(Duration.ZERO);

    public Invocation(Shell shell, GlobalOptions options) {
        this.shell = shell;
        this.options = options;
    }

    public Shell shell() {
        return shell;
    }

    /**
     * A client of the endpoints that were given; nothing is connected yet.
     *
     * @throws Mistake if none was given, or one is not an endpoint
     */
    public ClusterClient connect() {
        List<Endpoint> given = requiredEndpoints();
        Duration patience = timeoutOfEach(Patience.STANDARD);
        return new ClusterClient(
                given,
                new Patience(
                        patience,
                        reason -> progress(
                                "clusterctl: " + reason + "; trying again for up to " + patience.toSeconds() + " s")),
                access());
    }

    /**
     * Of the same endpoints, for a command that goes on hearing where the primary is.
     *
     * @throws Mistake as {@link #connect} does
     */
    public PrimaryWatch watchPrimary() {
        return new PrimaryWatch(requiredEndpoints(), access(), this::progress);
    }

    private List<Endpoint> requiredEndpoints() {
        return endpoints()
                .orElseThrow(
                        () -> new Mistake("no endpoints: give --endpoints or set " + GlobalOptions.ENDPOINTS_VARIABLE
                                + ", expected " + Endpoint.ALLOWED + ", several separated by commas"
                                + AccessChoice.adviceOnNode(AccessChoice.OF_NODE)));
    }

    /** Read once: a command may connect several times. */
    private Optional<Access> access() {
        if (!isAccessKnown) {
            access = AccessChoice.read(options.access, shell.environment());
            isAccessKnown = true;
        }
        return access;
    }

    /**
     * The endpoints that were given, or that the access file names; empty when there are none.
     *
     * @throws Mistake if one is not an endpoint
     */
    public Optional<List<Endpoint>> endpoints() {
        // What its transport logs would end among our own messages; what matters comes back as an outcome.
        transportLogger.setLevel(Level.OFF);
        String variable = shell.environment().getOrDefault(GlobalOptions.ENDPOINTS_VARIABLE, "");
        String origin = options.endpoints == null ? GlobalOptions.ENDPOINTS_VARIABLE : "--endpoints";
        String text = options.endpoints == null ? variable : options.endpoints;
        if (options.endpoints == null && text.isBlank()) {
            return access().map(Access::endpoints).filter(named -> !named.isEmpty());
        }
        try {
            return Optional.of(Endpoint.parseList(text));
        } catch (IllegalArgumentException wrong) {
            throw new Mistake(origin + ": " + wrong.getMessage());
        }
    }

    /** For the next step: what is left of the time that was typed for the whole command, else the standard. */
    public Duration timeout(Duration standard) {
        Duration left = timeoutOfEach(standard).minus(options.timeout == null ? Duration.ZERO : clock.elapsed());
        return left.isNegative() ? Duration.ZERO : left;
    }

    /** For what a command does again and again: each time it has all of the time that was typed. */
    public Duration timeoutOfEach(Duration standard) {
        return options.timeout == null ? standard : options.timeout;
    }

    /** Waits for the rest of {@code --timeout} if it was given, and otherwise until there has been no progress for this long. */
    public ProgressWait progressWait(Duration stall) {
        return new ProgressWait(timeout(stall), options.timeout != null, this::progress);
    }

    /** Does the same for a step that the command repeats: each has all of {@code --timeout}. */
    public ProgressWait progressWaitOfEach(Duration stall) {
        return new ProgressWait(timeoutOfEach(stall), options.timeout != null, this::progress);
    }

    /** Does the same for a check before the operation, which a short {@code --timeout} does not limit: see {@link #atLeast}. */
    public ProgressWait progressWaitAtLeast(Duration stall) {
        return new ProgressWait(atLeast(stall), options.timeout != null, this::progress);
    }

    /** For a question on the way to a result that is waited for: a short time that was typed is one for the waiting. */
    public Duration atLeast(Duration standard) {
        Duration left = timeout(standard);
        return left.compareTo(standard) > 0 ? left : standard;
    }

    /** The status, for a command that has more to do: while one agent answers, silent ones get half of the time that was typed. */
    public Outcome<ClusterStatus> statusFirst(ClusterClient client, Duration standard) {
        Duration whole = timeout(standard);
        return client.status(options.timeout == null ? whole : whole.dividedBy(2), whole);
    }

    /** The time that was typed is not that of a person who thinks. */
    void beginAnew() {
        clock = Timeouts.of(Duration.ZERO);
    }

    /** Whether the result is a document with fields, and no picture for people. */
    public boolean isForPrograms() {
        return options.output != OutputFormat.TABLE;
    }

    public Style style() {
        return shell.wantsColour() ? Style.COLOUR : Style.PLAIN;
    }

    /** Where a person reads it. */
    public LineWidth width() {
        return shell.columns().map(LineWidth::new).orElse(LineWidth.UNLIMITED);
    }

    /** Writes the result in the form that was asked for; only that one is made. */
    public void result(Supplier<String> json, Supplier<String> table) {
        result(
                switch (options.output) {
                    case TABLE -> table.get();
                    case JSON -> json.get();
                    case YAML -> YamlText.of(json.get());
                });
    }

    /** Writes a result that has one form only, and ends with a line feed. */
    public void result(String text) {
        shell.out().print(text);
        shell.out().flush();
    }

    /** Says so when no majority stands behind an answer. */
    public ExitCode confirmed(StatusSource source, String otherwise) {
        if (source == StatusSource.STATUS_SOURCE_QUORUM) {
            return ExitCode.OK;
        }
        progress("clusterctl: no majority confirmed this: " + otherwise);
        return ExitCode.NO_QUORUM;
    }

    /** Writes one line for the person who waits. */
    public void progress(String line) {
        shell.err().println(line);
    }

    /** Tells every end but "done" in one line, with its exit code. */
    public <T> ExitCode report(Outcome<T> outcome, Function<T, ExitCode> done) {
        return outcome.accept(new Outcome.Handler<>() {
            @Override
            public ExitCode done(T value) {
                return done.apply(value);
            }

            @Override
            public ExitCode refused(String reason) {
                return failed("refused: " + reason, ExitCode.REFUSED);
            }

            @Override
            public ExitCode invalid(String reason) {
                return failed(reason, ExitCode.USAGE);
            }

            @Override
            public ExitCode unreached(String reason) {
                return failed(reason, ExitCode.NO_QUORUM);
            }

            @Override
            public ExitCode unknown(String reason) {
                return failed(
                        "the outcome is not known: " + reason
                                + "; it may have happened or may yet: look at 'clusterctl status' and 'clusterctl history'",
                        ExitCode.OUTCOME_UNKNOWN);
            }
        });
    }

    private ExitCode failed(String message, ExitCode code) {
        progress("clusterctl: " + message);
        return code;
    }
}
