package io.quorate.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pins the sentences and patterns of version d5d084c2. Never reword the strings in this class. */
class LegacyProblemTextTest {
    private static final Pattern RELEASED_QUOTE = Pattern.compile(
            "( failed|could not be tried|cannot take over|cannot be the first primary|lacks what a new node needs): |(waiting), because ");
    private static final Pattern RELEASED_DELAY = Pattern.compile("replays \\S+ late \\(recovery_min_apply_delay\\)");
    private static final Pattern RELEASED_RESTART =
            Pattern.compile("((?:slot )?[A-Za-z0-9_.]+) is .*, and .* after a restart.*", Pattern.DOTALL);
    private static final Pattern RELEASED_NO_PRIMARY =
            Pattern.compile("^no (known )?primary|^the cluster has not been founded");
    private static final Pattern RELEASED_CLONING_FAILED = Pattern.compile("^(does not stream: )?cloning( failed)?: ");

    private static final List<String> QUOTE_MARKERS = List.of(
            LegacyText.FAILED,
            LegacyText.NOT_TESTED,
            LegacyText.CANNOT_TAKE_OVER,
            LegacyText.CANNOT_BE_FIRST_PRIMARY,
            LegacyText.LACKS_JOIN_DATA,
            LegacyText.SWITCHOVER_POSTPONED);

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            cloning failed: clone: no space left on the disk                          | clone_failed
            cloning: clone: no space left on the disk                                 | clone_failed
            rewinding failed: rewind: pg_rewind ended with 1                          | rewind_failed
            starting failed: port is 1, and 2 after a restart                         | start_failed
            keeping slots failed: timeout                                             | operation_failed
            PostgreSQL says: FATAL: password authentication failed                    | wal_receiver_error
            PostgreSQL does not answer                                                | postgres_unresponsive
            PostgreSQL does not start with the settings for TLS: no key               | tls_settings_invalid
            is being stopped                                                          | node_stopping
            gave back the lease of epoch 4 a moment ago                               | lease_returned
            holds the data of before an upgrade                                       | data_replaced
            has its replay paused: promoting it would stop the server                 | replay_paused
            its guard has not been tried yet                                          | guard_not_ready
            a rewind at 2026-01-03T00:00:00Z discarded 1 transaction                  | wal_discarded
            2 data directories that were moved aside are kept (1 MB): /a, /b          | data_directory_retained
            slot cdc was made anew in epoch 3: its consumer lacks changes             | slot_data_lost
            the WAL archive takes nothing: 3 files wait                               | archive_stuck
            the newest backup did not pass its proof: no WAL                          | proof_failed
            shared_buffers is 128MB, and 1GB after a restart                          | restart_pending
            library auto_explain is not installed here                                | unknown
            """)
    void a_released_remark_gets_its_code(String text, String code) {
        assertThat(LegacyText.remark(text).id()).isEqualTo(code);
        assertThat(LegacyText.problemCode(text).id()).isEqualTo(code);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            the cluster has not been founded yet                                      | not_initialized
            no coordinator: n1 sees no majority of the voters                         | no_quorum
            no primary: nobody holds the lease since n1 let expire epoch 2            | no_lease_holder
            no primary yet: n2 holds the lease of epoch 3 and is not primary          | promotion_pending
            no known primary: n1 holds the lease of epoch 2 and does not report       | lease_holder_unreachable
            no known primary: the last that n3 has heard is that n1 holds the lease   | primary_unknown
            paused by alice: no automatic action, no failover                         | paused
            no standby could take over if n1 failed now                               | no_failover_candidate
            has not reported for 7 s                                                  | node_unreachable
            does not stream: cloning failed: no space left                            | not_streaming
            cannot take over: is being stopped                                        | not_electable
            """)
    void a_released_problem_gets_its_code(String text, String code) {
        assertThat(LegacyText.problemCode(text).id()).isEqualTo(code);
        assertThat(ProblemCode.of(code).explainsMissingPrimary())
                .isEqualTo(RELEASED_NO_PRIMARY.matcher(text).find());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            cloning                                      | clone
            rewinding                                    | rewind
            restarting                                   | restart
            restarting a standby                         | restart_standby
            switchover: checkpoint                       | switchover_checkpoint
            switchover: waiting, because a session stays | switchover_postponed
            switchover: waiting for n2 to hold 0/3000000 | switchover
            stopping the node: checkpoint                | stop
            """)
    void a_released_operation_gets_its_code(String text, String code) {
        assertThat(LegacyText.operation(text).id()).isEqualTo(code);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            is primary of epoch 2                                                                 | promoted
            is primary of epoch 2 with password hunter2                                           | unknown
            made sure that the cluster's PostgreSQL is down here: the lease's deadline had passed | fenced
            promoting failed: FATAL: invalid value                                                | operation_failed
            its hook for the role primary has failed: see its agent's log                         | hook_failed
            records what n1's server was configured with before Quorate for all nodes: 3          | settings_adopted
            put right what the nodes need: the role quorate_replication                           | server_repaired
            """)
    void a_stored_event_gets_its_code(String text, String code) {
        assertThat(LegacyText.eventCode(text).id()).isEqualTo(code);
    }

    @Test
    void a_released_page_and_this_one_cut_every_quotation_at_the_same_place() {
        for (String marker : QUOTE_MARKERS) {
            String text = "n2 " + marker + "hunter2";

            assertThat(RELEASED_QUOTE.matcher(text).results().map(found -> text.substring(found.end())))
                    .containsExactly("hunter2");
            assertThat(LegacyText.beforeQuotation(text).orElseThrow())
                    .startsWith("n2 ")
                    .doesNotContain("hunter2");
        }
        assertThat(LegacyText.replayDelay("5min")).matches(RELEASED_DELAY);
        assertThat(LegacyText.withoutReplayDelay(LegacyText.replayDelay("5min")))
                .doesNotContain("5min");
    }

    @Test
    void released_versions_recognize_what_this_one_writes() {
        String clone = OperationCode.CLONE
                .named(LegacyText.CLONING)
                .failure("disk full")
                .text();
        String restart = LegacyText.pendingRestart("port", "a is b, and\nc", "hunter2");

        assertThat(List.of(clone, LegacyText.NOT_STREAMING + clone))
                .allMatch(RELEASED_CLONING_FAILED.asPredicate())
                .allSatisfy(text -> assertThat(LegacyText.cloneFailure(text)).contains("cloning failed: disk full"));
        assertThat(LegacyText.isOperationFailure(clone)).isTrue();
        assertThat(List.of(LegacyText.NO_PRIMARY, LegacyText.NO_KNOWN_PRIMARY))
                .allMatch(RELEASED_NO_PRIMARY.asPredicate());
        assertThat(restart).matches(RELEASED_RESTART);
        assertThat(LegacyText.remark(restart).publicValue()).isEqualTo("port");
        assertThat(LegacyText.unknownOutcomeReason("outcome unknown: no leader\nmore"))
                .contains("no leader");
        assertThat(LegacyText.checkFailure(LegacyText.CHECK_DISKS, "slow")).isEqualTo("disks: slow");
        assertThat(LegacyText.checkFailureReason(LegacyText.CHECK_GUARDS, "guards: slow"))
                .contains("slow");
        assertThat(LegacyText.checkFailureReason(LegacyText.CHECK_SERVER, "guards: slow"))
                .isEmpty();
    }

    @Test
    void the_markers_in_stored_files_and_records_are_unchanged() throws IOException {
        assertThat(LegacyText.MANAGED_CONFIG_HEADER).isEqualTo("# Written by Quorate at every start");
        assertThat(LegacyText.HBA_USER_RULES_MARKER).isEqualTo("# The user's lines.\n");
        assertThat(LegacyText.SYNCHRONOUS_COMMIT_MARKER).isEqualTo("# Waiting is on.\n");
        assertThat(LegacyText.hasLeaseExpired("the lease of n1 expired during the switchover"))
                .isTrue();
        assertThat("guard 1 (42) at boot time 100 cs: deadline passed").matches(LegacyText.GUARD_FENCED);
        assertThat(Files.readString(Path.of("../node-agent/src/main/guard/guard.sh")))
                .contains("guard $seat ($$) at boot time ${now:-unknown} cs: ", "deadline passed");
    }

    @Test
    void random_text_after_a_quotation_marker_is_never_public() {
        Random random = new Random(40);
        List<String> parts = List.of(
                "cloning",
                "is primary of epoch 2",
                "port is ",
                ", and ",
                " after a restart",
                "\n",
                ": ",
                " ",
                "n1",
                "$1",
                "\\");
        for (int round = 0; round < 5_000; round++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(4), 0, parts.size()).forEach(i -> text.append(parts.get(i)));
            text.append(QUOTE_MARKERS.get(random.nextInt(QUOTE_MARKERS.size()))).append("hunter2");
            random.ints(random.nextInt(4), 0, parts.size()).forEach(i -> text.append(parts.get(i)));

            assertThat(LegacyText.beforeQuotation(text.toString()).orElseThrow())
                    .doesNotContain("hunter2");
            assertThat(LegacyText.remark(text.toString()).publicText()).doesNotContain("hunter2");
            assertThat(LegacyText.eventCode(text.toString()).isTextPublic()).isFalse();
        }
    }
}
