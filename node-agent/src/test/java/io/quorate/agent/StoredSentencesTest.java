package io.quorate.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.config.OriginalConfiguration;
import io.quorate.common.EventCode;
import io.quorate.common.LegacyText;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.Vacancy;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Pins the sentences that released versions store or exchange, and that a decision parses. Never reword them. */
class StoredSentencesTest {
    @Test
    void the_reasons_that_forbid_a_rewind_are_unchanged() {
        assertThat(LegacyText.expectsAllWal("n2")).isEqualTo(" (expects all WAL of n2)");
        assertThat(LegacyText.reliedOnPromise("n1")).isEqualTo("; the election relied on the promise of n1");
        assertThat(LegacyText.restoreReason("alice")).isEqualTo("restore without a primary by alice");
    }

    @Test
    void the_records_of_saved_and_lost_wal_are_unchanged() {
        assertThat(LegacyText.rewindOperation(Source.NODE.name())).isEqualTo("rewind to source-cluster");
        assertThat(LegacyText.lostWalEvent(3)).isEqualTo("keeps flushed WAL that is missing from timeline 3");
        assertThat(EventCode.LOST_WAL_KEPT.asFact()).isEqualTo("code: lost_wal_kept");
    }

    @Test
    void the_reasons_for_a_vacancy_are_unchanged() {
        assertThat(Vacancy.declaredDownReason("alice")).isEqualTo("its host was declared down by alice");
        assertThat(Vacancy.SUSPECTED_REASON).isEqualTo("doubted");
        assertThat(LegacyText.RELEASED_FOR_SWITCHOVER).isEqualTo("switchover to ");
        assertThat(LegacyText.ADDRESSES_CHANGED_BY).isEqualTo("the addresses of the nodes were changed by ");
        assertThat(LegacyText.FAILED).isEqualTo(" failed: ");
        assertThat(LegacyText.LEASE_EXPIRED_IN_SWITCHOVER).isEqualTo(" expired during the switchover");
    }

    @Test
    void the_marks_in_the_name_of_a_requester_are_unchanged() {
        assertThat(LegacyText.ACCEPTS_SLOT_LOSS).isEqualTo(", accepting the loss of slots");
        assertThat(LegacyText.FOR_FAILBACK).isEqualTo(" (failback)");
        assertThat(LegacyText.FOR_FULL_DISK).isEqualTo(" (out of disk space)");
        assertThat(LegacyText.FOR_NODE_STOP).isEqualTo("quorate-agent stop");
        assertThat(OriginalConfiguration.REQUESTER_PREFIX).isEqualTo("adoption of ");
    }

    @Test
    void the_refusals_after_which_a_client_repeats_its_request_are_unchanged() {
        assertThat(LegacyText.switchoverPending(4)).isEqualTo("switchover 4 is pending");
        assertThat(List.of(
                        "n2 is still reachable: stop the node",
                        "n2 is a synchronous standby: stop its agent",
                        "the primary is suspected to have failed",
                        "the primary is suspected of having failed, and an election is in progress",
                        "switchover 4 is pending",
                        "the primary has not renewed its lease with the new lease.duration yet",
                        "the retained data is on n2",
                        "n2 is the last voting data node"))
                .map(refusal -> LegacyText.refusalCode(refusal).id())
                .containsExactly(
                        "member_reachable",
                        "member_synchronous",
                        "primary_suspected",
                        "primary_suspected",
                        "switchover_pending",
                        "lease_duration_pending",
                        "retained_data_elsewhere",
                        "other");
    }
}
