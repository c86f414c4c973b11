package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.decision.standbycluster.RoleChange;
import io.quorate.agent.core.decision.standbycluster.SourceHost.Known;
import io.quorate.agent.core.decision.standbycluster.SourceSurvey;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.UnloggedFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Finds the unlogged rows that a promotion would leave behind on the source. PostgreSQL deletes them when the source starts
 * as a standby. A refusal after that, or after the loss of the source, would only prolong the outage.
 */
record SourceUnloggedRows(ServerContext server, SourceSurvey survey) {
    /** Applies the test of {@link UnloggedFiles#databasesWithPages} with the functions that the replication role may call. */
    private static final String HAS_PAGES = """
            WITH parents(path) AS MATERIALIZED (SELECT 'base' UNION ALL SELECT concat('pg_tblspc/', t, '/', v)
                FROM pg_ls_dir('pg_tblspc', true, false) t, pg_ls_dir('pg_tblspc/' || t, true, false) v
                WHERE starts_with(v, concat('PG_', current_setting('server_version_num')::int / 10000, '_'))),
            databases(path) AS MATERIALIZED (SELECT path || '/' || d FROM parents, pg_ls_dir(path, true, false) d WHERE d ~ '^[0-9]+$')
            SELECT EXISTS (SELECT FROM databases, pg_ls_dir(path, true, false) f WHERE CASE WHEN right(f, 5) = '_init' THEN
                (pg_stat_file(path || '/' || f, true)).size = 0 AND (pg_stat_file(path || '/' || left(f, -5), true)).size > 0 END)""";

    /**
     * Returns why the promotion needs {@code --accept-unlogged-loss}, if it does.
     *
     * @param isShutDown true if this node's WAL ends with the source's shutdown checkpoint
     * @param isDryRun true to examine a running primary. A waiting promotion is repeated too often for that.
     */
    Optional<String> refusal(RoleChange change, boolean isShutDown, boolean isDryRun) throws IOException {
        ClusterState state = survey.view().state();
        // A Quorate source refuses its own demotion.
        boolean isManaged = survey.known().anyMatch(Known::isManaged);
        if (!state.isFollowing() || isManaged || SwitchoverLosses.areUnloggedTablesExpendable(state)) {
            return Optional.empty();
        }
        Optional<Known> primary = survey.primary().filter(_ -> isDryRun);
        boolean isStopped = isShutDown
                && change.verdict() == RoleChange.Verdict.ACCEPTED
                && survey.unknown().findAny().isPresent();
        if ((primary.isEmpty() && !isStopped)
                || !UnloggedFiles.exist(server.files().data())) {
            return Optional.empty();
        }
        return (isStopped
                        ? Optional.of("the source was shut down cleanly, so its unlogged tables may still have rows")
                        : primary.flatMap(host -> onPrimary(state, host.server().address())))
                .map(text ->
                        "unlogged tables are empty after the promotion, and " + text + SwitchoverLosses.unloggedHint());
    }

    private Optional<String> onPrimary(ClusterState state, String host) {
        try (ServerSession source = server.sessions()
                .openUpstream(
                        Upstream.ofSource(state.standby().orElseThrow().source(), host, Epoch.NONE),
                        server.secrets().replicationPassword(),
                        Deadline.in(SourceProbe.TIMEOUT))) {
            return hasPages(source)
                    ? Optional.of("some on " + host + " hold data, which 'quorate-agent adopt-check --source' lists")
                    : Optional.empty();
        } catch (SQLException | OperationFailed e) {
            return Optional.of("could not determine whether those on " + host + " have rows: " + FailureText.of(e));
        }
    }

    static boolean hasPages(ServerSession source) throws SQLException {
        return source.isTrue(HAS_PAGES);
    }
}
