package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.NameList;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.ClusterOption;
import io.quorate.common.ProblemCode;
import io.quorate.common.host.FailureText;
import io.quorate.common.host.HbaRule;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SourceServer;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a new node of a standby cluster the pg_hba.conf rules of the source, and reports how the node's rules and parameters
 * differ from the source's. Later changes are not copied, because operators lock clients out of a source before they move
 * them. This class is thread-safe.
 */
final class SourceAccess {
    private static final Logger LOG = LoggerFactory.getLogger(SourceAccess.class);
    private static final String TOPIC = "access of the source";
    private static final int MAX_RULES = 2;
    private static final int MAX_PARAMETERS = 15;
    private static final ServerRules DEFAULT_RULE = ServerRules.of(List.of("host all all all scram-sha-256"));

    /** Matches the parameters that depend on the host, or that an agent sets according to the role of its server. */
    private static final Pattern NOT_COMPARED =
            Pattern.compile("ssl_(cert|key)_file|hot_standby_feedback|wal_(sender|receiver|retrieve)_.*");

    private final ServerContext context;

    /** The last rules of the source. They stay when it is lost, so that a promotion can still name the differences. */
    private Optional<ServerRules> sourceRules = Optional.empty();

    private Map<String, String> sourceParameters = Map.of();
    private Optional<String> obstacle = Optional.empty();

    /** True if the obstacle lasts until the operator acts, unlike a restart or a switchover of the source. */
    private boolean isObstacleLasting;

    private boolean isReloadDue;
    private volatile List<String> differences = List.of();

    SourceAccess(ServerContext context) {
        this.context = context;
    }

    /** Returns the differences of the last check, without the abbreviations that a status needs. */
    List<String> differences() {
        return differences;
    }

    synchronized void check(ClusterState state) throws IOException {
        if (state.isFollowing()) {
            readSource(state);
        } else {
            obstacle = Optional.of("the cluster has been promoted");
        }
        boolean hasSource = state.standby()
                .filter(standby -> !standby.source().hosts().isEmpty())
                .isPresent();
        if (!hasSource) {
            sourceRules = Optional.empty();
            report(List.of(), List.of());
        }
        PostgresSettings settings = state.postgresSettings().settings();
        boolean areComplete = settings.hbaLines().containsAll(HbaText.REJECT_ALL_RULES);
        boolean isClosed = !areComplete && context.userFiles().awaitsSourceRules();
        context.problems()
                .report(
                        "rules of the source",
                        ProblemCode.SOURCE_RULES_MISSING,
                        obstacle
                                .filter(reason -> isClosed)
                                .map(reason ->
                                        "this node rejects clients, because it could not copy the source's pg_hba.conf rules: "
                                                + reason)
                                .stream()
                                .toList());
        if (!context.live().isAdmissionOpen() || !hasSource) {
            return;
        }
        try (ServerSession own = context.sessions().open(Deadline.in(SourceCheck.TIMEOUT))) {
            context.userFiles().createIfMissing();
            if (isReloadDue) {
                var _ = context.live().refreshAdmission();
                own.execute("SELECT pg_reload_conf()");
                isReloadDue = false;
            }
            boolean isWiderAllowed = ClusterOption.ALLOW_WIDER_ACCESS.isOn(settings.parameters());
            Optional<ServerRules> rules =
                    ServerRules.read(own, context.settings().superuser());
            if (state.isFollowing()) {
                compare(
                        own,
                        rules.orElse(ServerRules.of(List.of())),
                        isWiderAllowed,
                        areComplete || HbaText.areFromSource(context.userFiles().hbaLines()));
            } else {
                reportDefaultRule(!isWiderAllowed
                        && rules.filter(known -> known.rules().containsAll(DEFAULT_RULE.rules()))
                                .isPresent());
            }
        } catch (SQLException | OperationFailed e) {
            // Other checks report a server that is down or has invalid rules. The last findings stay.
            LOG.atDebug().setCause(e).log("could not compare this server with the source");
        }
    }

    private void readSource(ClusterState state) throws IOException {
        Optional<SourceServer> host = state.sourceServer();
        obstacle = Optional.empty();
        if (host.isEmpty()) {
            return;
        }
        try (ServerSession source = context.sessions()
                .openUpstream(
                        Upstream.ofSource(
                                state.standby().orElseThrow().source(),
                                host.get().address(),
                                Epoch.NONE),
                        context.secrets().replicationPassword(),
                        Deadline.in(SourceCheck.TIMEOUT))) {
            // The agent of a Quorate source varies checkpoint_completion_target while it paces a checkpoint.
            sourceParameters = parameters(
                    source,
                    "source IN ('configuration file', 'command line')"
                            + " AND (name <> 'checkpoint_completion_target' OR current_setting('"
                            + UpstreamConfig.UPSTREAM_SETTING + "', true) IS NULL)");
            ServerRules rules = ServerRules.read(source, context.settings().superuser())
                    .orElseThrow(() -> new SQLException(host.get().address() + " does not accept clients"));
            sourceRules = Optional.of(rules);
            if (context.userFiles().awaitsSourceRules() && context.userFiles().takeSourceRules(rules.copy(source))) {
                isReloadDue = true;
                LOG.atInfo().log(
                        "copied the pg_hba.conf rules of {} to {}",
                        host.get().address(),
                        context.settings().userHba());
            }
        } catch (SQLException | OperationFailed e) {
            obstacle = Optional.of(FailureText.of(e));
            isObstacleLasting = e instanceof OperationFailed;
        }
    }

    /** Keeps a problem after the promotion while the default rule applies. All other rules may now change freely. */
    private void reportDefaultRule(boolean applies) {
        List<String> text = applies
                ? List.of("this node admits every role from every address, which the former source may not have done")
                : List.of();
        boolean wasWider = !context.problems().reported(TOPIC).isEmpty();
        report(wasWider ? text : List.of(), !wasWider && sourceRules.isEmpty() ? text : List.of());
    }

    /**
     * Reports the differences.
     *
     * @param areCopied true if the agent or the operator has given this node complete rules in place of those of its clone
     */
    private void compare(ServerSession server, ServerRules own, boolean isWiderAllowed, boolean areCopied)
            throws SQLException {
        List<String> problems = new ArrayList<>();
        List<String> notes = new ArrayList<>();
        List<String> complete = new ArrayList<>();
        List<String> wider = isWiderAllowed ? notes : problems;
        sourceRules.ifPresent(source -> {
            list(
                    "this node may admit clients that the source rejects",
                    texts(own.widerThan(source)),
                    MAX_RULES,
                    wider,
                    complete);
            list(
                    "the source may admit clients that this node rejects",
                    texts(source.widerThan(own)),
                    MAX_RULES,
                    notes,
                    complete);
        });
        obstacle.ifPresent(reason -> complete.add("could not compare this node with the source: " + reason));
        // The rules from before a restart of the source, as in its demotion, are still valid.
        if (obstacle.isPresent() && (isObstacleLasting || sourceRules.isEmpty())) {
            boolean isOpen = sourceRules.isEmpty() && own.rules().containsAll(DEFAULT_RULE.rules());
            (!areCopied && isObstacleLasting ? wider : notes)
                    .add((isOpen ? "this node admits every role from every address, and " : "")
                            + "could not read the source's pg_hba.conf rules: " + obstacle.get());
        }
        // Only names are reported, because a value may contain a secret.
        List<String> different =
                parameters(server, "source NOT IN ('client', 'session', 'user', 'database', 'database user')")
                        .entrySet()
                        .stream()
                        .filter(each -> !sourceParameters
                                .getOrDefault(each.getKey(), each.getValue())
                                .equals(each.getValue()))
                        .map(Map.Entry::getKey)
                        .sorted(Comparator.comparing(
                                name -> !name.matches("wal_level|ssl.*|password_encryption|.*_libraries")))
                        .toList();
        list("these parameters differ from the source's", different, MAX_PARAMETERS, notes, complete);
        differences = List.copyOf(complete);
        report(problems, notes);
    }

    private static Map<String, String> parameters(ServerSession server, String condition) throws SQLException {
        Map<String, String> values = new TreeMap<>();
        server.rows("SELECT lower(name), setting FROM pg_settings WHERE " + condition)
                .forEach(row -> values.put(row.get(0).orElse(""), row.get(1).orElse("")));
        values.keySet()
                .removeIf(name -> !SourceSettings.isPortable(name)
                        || NOT_COMPARED.matcher(name).matches());
        return values;
    }

    private static List<String> texts(List<HbaRule> rules) {
        return rules.stream().map(rule -> "'" + rule.text() + "'").toList();
    }

    private static void list(
            String title, List<String> entries, int limit, List<String> messages, List<String> complete) {
        NameList listed = new NameList(limit);
        entries.forEach(listed::add);
        if (!entries.isEmpty()) {
            messages.add(title + ": " + listed);
            complete.add(title + ": " + String.join(", ", entries));
        }
    }

    private void report(List<String> problems, List<String> notes) {
        context.problems().report(TOPIC, ProblemCode.ACCESS_WIDER_THAN_SOURCE, problems);
        context.problems().note(TOPIC, ProblemCode.SOURCE_DIFFERS, notes);
    }
}
