package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.core.decision.standbycluster.SourceHost;
import io.quorate.agent.core.decision.standbycluster.SourceSurvey;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.agent.postgres.slots.SeenSlots;
import io.quorate.common.EventCode;
import io.quorate.common.ProblemCode;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin.ClearText;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.StandbyCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Watches the source hosts from each voting data node, on the thread {@code source}. It records the upstream of a standby
 * cluster, and reports a second primary after the promotion. A cluster without a source never starts the thread.
 * Every data node also runs {@link SourceAccess}, on the thread {@code source-access}.
 */
final class SourceWatch implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(2);
    private static final String TOPIC = "source";

    private final ServerContext context;
    private final Supplier<ClusterView> views;
    private final Proposals proposals;
    private final Journal journal;
    private final TaskRunner task = new TaskRunner(Task.SOURCE, this::poll);
    private final SourceAccess rules;
    private final TaskRunner access;
    private List<?> accessInputs = List.of();
    private volatile Optional<SourceProbe> probe = Optional.empty();
    private Optional<StandbyCluster.Phase> phase = Optional.empty();
    private volatile boolean isSearching = true;

    SourceWatch(ServerContext context, Supplier<ClusterView> views, Proposals proposals, Journal journal) {
        this.context = context;
        this.views = views;
        this.proposals = proposals;
        this.journal = journal;
        this.rules = new SourceAccess(context);
        this.access =
                TaskRunner.of(Task.SOURCE_ACCESS, () -> rules.check(views.get().state()));
    }

    /** Returns the name of the optional slot with which a source keeps the WAL for a standby cluster. */
    static String slotOf(String cluster) {
        return "standby_" + cluster.replace('-', '_');
    }

    synchronized void onApplied(AppliedState applied) {
        Optional<StandbyCluster.Phase> now = applied.state().standby().map(StandbyCluster::phase);
        if (now.isPresent() && !now.equals(phase)) {
            isSearching = true;
            if (phase.isEmpty()) {
                task.start();
                access.start();
            }
            phase = now;
            task.runSoon();
        }
        List<?> inputs = List.of(
                applied.state().lastEpoch(), applied.state().postgresSettings().number());
        if (now.isPresent() && !inputs.equals(accessInputs)) {
            accessInputs = inputs;
            // The control loop and the settings take effect first.
            access.runAfter(Task.SOURCE.shortPeriod);
        }
    }

    SourceAccess rules() {
        return rules;
    }

    void pollSoon() {
        task.runSoon();
    }

    private boolean poll() throws IOException, InterruptedException {
        ClusterView view = views.get();
        ClusterState state = view.state();
        if (!state.layout().placementOf(context.settings().node()).isVoter()) {
            return true;
        }
        try {
            SourceProbe hosts = probe(watched(state));
            boolean areStandbysKnown = isSearching || state.isFollowingStandby();
            SourceSurvey survey =
                    new SourceSurvey(view, hosts.ask(state.members().values(), areStandbysKnown));
            context.problems()
                    .report("source login", ProblemCode.SOURCE_CLEARTEXT_PASSWORD, clearTextProblems(state, hosts));
            isSearching = state.isDemoting()
                    || (state.isFollowing() && survey.problem().isPresent());
            context.problems().report(TOPIC, survey.problem().stream().toList());
            survey.report()
                    .filter(command -> areStandbysKnown || !isSearching)
                    .ifPresent(command -> record(state, command));
            context.problems()
                    .report(
                            "source history",
                            ProblemCode.WAL_DIVERGED,
                            Files.isDirectory(context.files().wal())
                                    ? context.conflictWithSource().stream().toList()
                                    : List.of());
            recordLogicalSlots(survey, hosts);
            if (state.isFollowing() && survey.problem().isEmpty()) {
                advanceSlot(
                        view, hosts.session(survey.live().orElseThrow().server().address()));
            }
            return !isSearching;
        } catch (OperationFailed | SQLException e) {
            throw new IOException(FailureText.of(e), e);
        }
    }

    private List<String> clearTextProblems(ClusterState state, SourceProbe hosts) {
        Source source = watched(state);
        List<String> problems = new ArrayList<>();
        hosts.askingForClearText()
                .forEach(host -> problems.add("the source host " + host
                        + " asks for the replication password in clear text, but has not been verified"
                        + (!state.isFollowing() && source.login().refusesClearText()
                                ? "; it is running, and may be a second primary"
                                : "")));
        if (state.isFollowing() && !source.requiresTls() && source.login().refusesClearText()) {
            DataDirectoryProbe.majorVersion(context.files().data())
                    .filter(version -> version < UpstreamConfig.FIRST_WITH_REQUIRE_AUTH)
                    .ifPresent(
                            version -> problems.add(
                                    "without sslmode=require, the WAL receiver of PostgreSQL " + version
                                            + " sends the replication password in clear text to any server at the source's address that asks for it"));
        }
        return problems;
    }

    /** Returns the source. After a promotion, its addresses may pass to other owners, who must not get the password. */
    static Source watched(ClusterState state) {
        Source source = state.standby().map(StandbyCluster::source).orElse(Source.NONE);
        return state.isFollowing() || state.isDemoting() || source.login().clearText() != ClearText.UNSPECIFIED
                ? source
                : source.with(source.login().with(ClearText.REFUSED));
    }

    private SourceProbe probe(Source source) throws OperationFailed {
        String password = context.secrets().replicationPassword();
        if (probe.filter(current -> current.isFor(source, password)).isEmpty()) {
            probe.ifPresent(SourceProbe::close);
            probe = Optional.of(new SourceProbe(source, password));
        }
        return probe.orElseThrow();
    }

    /** Proposes the update. It is rejected if another node was faster, and the next poll then decides again. */
    private void record(ClusterState before, SourceCommand.Report command) {
        SourceServer server = command.server();
        if (proposals.propose(command, LIMIT).join().isApplied()
                && before.isFollowing()
                && before.sourceServer().filter(server::isSameStream).isEmpty()) {
            journal.note(Note.of(
                    before.lastEpoch().next(),
                    EventCode.SOURCE_CHANGED,
                    "the cluster follows the source host " + server.address() + " on timeline "
                            + server.position().timeline()));
        }
    }

    /** Reads the slots of the host from which this epoch streams, because they cannot be read once the source is off. */
    private void recordLogicalSlots(SourceSurvey survey, SourceProbe hosts) throws IOException, SQLException {
        ClusterState state = survey.view().state();
        for (SourceHost host : survey.hosts()) {
            if (state.isFollowing()
                    && host instanceof SourceHost.Known known
                    && state.sourceServer().filter(known.server()::isSameStream).isPresent()) {
                new SeenSlots(context)
                        .followSource(
                                hosts.session(known.server().address()),
                                known.server().isPrimary(),
                                state.lastEpoch(),
                                Deadline.in(LIMIT));
            }
        }
    }

    /** Advances the slot to the slowest reachable node. An unreachable node must not fill the source's disk. */
    private void advanceSlot(ClusterView view, ServerSession primary) throws SQLException {
        List<NodeStatus> nodes = view.promotableExcept(Optional.empty()).stream()
                .flatMap(member -> view.fresh(member.id()).stream())
                .toList();
        Optional<Lsn> needed =
                nodes.stream().flatMap(status -> status.lsn().stream()).min(Comparator.naturalOrder());
        if (needed.isPresent()
                && nodes.get(0).node().equals(context.settings().node())
                && nodes.stream()
                        .noneMatch(status -> Set.of(NodeState.CLONING, NodeState.REWINDING, NodeState.STARTING)
                                .contains(status.state()))) {
            primary.rows(
                    "SELECT pg_replication_slot_advance(slot_name, ?::pg_lsn)::text FROM pg_replication_slots WHERE slot_name = ? AND slot_type = 'physical' AND NOT active AND restart_lsn < ?::pg_lsn",
                    needed.get().toString(),
                    slotOf(view.state().cluster()),
                    needed.get().toString());
        }
    }

    @Override
    public void close() {
        task.close();
        access.close();
        probe.ifPresent(SourceProbe::close);
    }
}
