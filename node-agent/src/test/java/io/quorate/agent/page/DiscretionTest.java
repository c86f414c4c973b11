package io.quorate.agent.page;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.observation.BackupAlarm;
import io.quorate.agent.observation.NodeState;
import io.quorate.agent.observation.Remarks;
import io.quorate.agent.peer.StatusBuilder;
import io.quorate.agent.postgres.ServerFigures.PendingRestart;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Vacancy;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiscretionTest {
    private static final String SECRET = "hunter2";
    private static final String FAILURE = "promoting failed: FATAL: invalid value \"" + SECRET + "\"";

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            PostgreSQL does not answer                             | PostgreSQL does not answer
            starting failed: FATAL: invalid value "hunter2"        | starting failed …
            PostgreSQL says: password=hunter2 is wrong             | PostgreSQL says …
            the WAL archive takes nothing: curl -u hunter2 failed  | the WAL archive takes nothing …
            put right what the nodes need: ALTER ROLE SET a = 'b'  | put right what the nodes need …
            its hook for the role primary has failed: see its log  | its hook for the role primary has failed …
            library hunter2 is not installed here                  | says something that is not shown without a login
            a sentence that somebody adds later                    | says something that is not shown without a login
            """)
    void of_what_a_node_says_only_a_known_beginning_is_shown(String said, String shown) {
        assertThat(Discretion.ofNode(said)).isEqualTo(shown);
    }

    @Test
    void of_a_setting_that_waits_for_a_restart_only_the_name_is_shown() {
        PendingRestart pending = new PendingRestart("cluster_name", "a is b, and\nc", SECRET, false);

        assertThat(List.of(pending, pending.afterPrimary()))
                .extracting(each -> Discretion.ofNode(each.toString()))
                .containsOnly("cluster_name waits for a restart");
    }

    @Test
    void no_quotation_gets_into_the_present_by_any_way() {
        List<StatusBuilder> nodes = List.of(
                StatusBuilder.primary(NODE_A.name())
                        .operation("switchover: waiting, because it cannot interrupt SELECT '" + SECRET + "'")
                        .notElectable("wal_level is " + SECRET),
                StatusBuilder.standby(NODE_B.name(), NODE_A.name())
                        .state(NodeState.STOPPED)
                        .remarks(new Remarks(
                                Optional.of("starting failed: no space left for " + SECRET),
                                List.of(new PendingRestart("cluster_name", "x", SECRET, false).toString()),
                                List.of("not for all nodes: " + SECRET),
                                true)),
                StatusBuilder.standby(NODE_C.name(), NODE_A.name()).replayDelay(SECRET));

        for (ClusterState each : List.of(releasedForAFailure(), ClusterStates.healthy())) {
            ObjectNode now = NowDocument.of(Sights.IDENTITY, Sights.of(each, nodes), new Arrivals());

            assertThat(now.toString())
                    .doesNotContain(SECRET)
                    .contains("starting failed …", "make room on that disk", "\"restart_for\":[\"cluster_name\"]");
        }
    }

    @Test
    void no_quotation_gets_into_an_event_and_each_says_that_it_was_cut() {
        DecisionLog log = DecisionLog.EMPTY.with(List.of(
                event("", FAILURE, "", "remedy: mend that"),
                event("", "records what n1's server was configured with before Quorate for all nodes: 3", "", SECRET),
                event("C09", "grants the lease of epoch 2 to n2: n1 released the lease: " + FAILURE, "", "n2 promised"),
                event("C05", "grants nothing: n1 cannot be the first primary: " + SECRET, "", "n1 " + SECRET),
                event("O01", "refuses a switchover", "alice", "n2 cannot take over: " + SECRET),
                event(
                        "O01",
                        "refuses a switchover",
                        "alice",
                        "n2 replays " + SECRET + " late (recovery_min_apply_delay)"),
                event("O05", "refuses an invitation", "alice", "n1 lacks what a new node needs: /" + SECRET),
                event("O06", "refuses other settings", "alice", "work_mem = " + SECRET)));

        ObjectNode events = EventsDocument.of(log, new Arrivals(), Long.MAX_VALUE);

        assertThat(events.toString())
                .doesNotContain(SECRET)
                .contains("n1 released the lease: promoting failed …", "n2 promised");
        assertThat(events.findValuesAsText("is_cut")).hasSize(8).containsOnly("true");
    }

    private static ClusterState releasedForAFailure() {
        ClusterState expired = ClusterStates.quorum(ClusterStates.expired());
        Promotion first = expired.history().get(0);
        return expired.change()
                .vacancy(Optional.of(new Vacancy(
                        first.epoch(),
                        NODE_A,
                        true,
                        Optional.empty(),
                        false,
                        FAILURE,
                        Optional.empty(),
                        Optional.empty())))
                .history(List.of(new Promotion(
                        first.epoch(),
                        1,
                        NODE_A,
                        first.timeline(),
                        first.parentTimeline(),
                        first.forkLsn(),
                        "node-b released the lease: " + FAILURE,
                        0)))
                .build();
    }

    private static LoggedDecision event(String rule, String what, String requestedBy, String fact) {
        return new LoggedDecision(NODE_A, ClusterStates.EPOCH, rule, what, List.of(fact), requestedBy, 0);
    }

    @Test
    void the_files_of_a_damaged_backup_are_shown_and_no_other_path() {
        String damaged = BackupAlarm.BACKUP_DAMAGED.problem("20261227-134904F has invalid page checksums in ");
        String relations = damaged + "base/5/16391, pg_tblspc/16384/PG_15_202209061/5/16400_fsm.1 and 3 more files";

        assertThat(Discretion.ofNode(relations)).isEqualTo(relations);
        assertThat(Discretion.ofNode(damaged + "/srv/secret"))
                .isEqualTo("the newest backup is damaged" + Discretion.CUT);
    }
}
