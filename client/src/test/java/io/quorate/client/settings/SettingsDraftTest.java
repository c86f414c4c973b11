package io.quorate.client.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SettingsDraftTest {
    private static final SettingsDraft NONE = new SettingsDraft(new TreeMap<>(), List.of(), List.of(), new TreeMap<>());

    @Test
    void a_draft_survives_a_round_trip_through_text() {
        SettingsDraft draft = NONE.with("log_line_prefix=it's \\ %m # ")
                .with("Work_Mem = 64MB")
                .withHba("host all all samenet scram-sha-256")
                .withIdent("staff /^(.*)@x$ \\1")
                .withSlot("backup")
                .withSlot("changes:app:pgoutput");

        assertThat(draft.parameters())
                .containsEntry("log_line_prefix", "it's \\ %m # ")
                .containsKey("work_mem");
        assertThat(SettingsDraft.parse(draft.lines())).isEqualTo(draft);
    }

    @Test
    void parsing_accepts_comments_blank_lines_and_extra_spaces() {
        SettingsDraft draft = SettingsDraft.parse(
                List.of("# note", "", " work_mem=64MB  # more", "hostssl  all all all md5", "a.b = ''"));

        assertThat(draft.parameters()).hasToString("{a.b=, work_mem=64MB}");
        assertThat(draft.hbaLines()).containsExactly("hostssl  all all all md5");
        assertThatThrownBy(() -> SettingsDraft.parse(List.of("work_mem")))
                .hasMessageContaining("invalid line \"work_mem\": expected NAME = VALUE");
        assertThatThrownBy(() -> SettingsDraft.parse(List.of("a=1", "A=2"))).hasMessageContaining("'a' is set twice");
    }

    @Test
    void a_missing_entry_cannot_be_removed() {
        assertThatThrownBy(() -> NONE.without("work_mem"))
                .hasMessageContaining("'work_mem' is not a cluster-wide parameter");
        assertThatThrownBy(() -> NONE.withoutHba("host x"))
                .hasMessageContaining("line 'host x' is not in the settings");
        assertThatThrownBy(() -> NONE.with("work_mem")).hasMessageContaining("expected NAME=VALUE");
    }

    /** PostgreSQL uses the first rule that matches a client. */
    @Test
    void a_new_hba_rule_is_inserted_before_catch_all_reject_rules() {
        String all = "host all all all reject";
        String replication = "host  replication all all reject";

        SettingsDraft draft =
                NONE.withHba("host a").withHba(all).withHba(replication).withHba("host b");

        assertThat(draft.hbaLines()).containsExactly("host a", "host b", all, replication);
        String rejectIpv4 = "host all all 0.0.0.0/0 reject";
        String rejectIpv6 = "host all all ::/0 reject";
        assertThat(NONE.withHba(rejectIpv4)
                        .withHba(rejectIpv6)
                        .withHba("host b")
                        .hbaLines())
                .containsExactly("host b", rejectIpv4, rejectIpv6);
        assertThat(NONE.withHba("host all guest all reject").withHba("host b").hbaLines())
                .containsExactly("host all guest all reject", "host b");
    }

    @Test
    void the_order_of_hba_rules_matters() {
        SettingsDraft draft = NONE.withHba("host a").withHba("host b");
        SettingsDraft other = NONE.withHba("host b").withHba("host a");

        SettingsDifference difference = SettingsDifference.between(draft, other);

        assertThat(difference.isEmpty()).isFalse();
        assertThat(difference.added()).containsExactly("host b", "host a");
        assertThat(SettingsDifference.between(draft, draft).isEmpty()).isTrue();
    }

    @Test
    void a_slot_is_physical_or_has_a_database_and_a_plugin() {
        SettingsDraft draft = NONE.withSlot("backup").withSlot("changes:a:b:pgoutput");

        assertThat(draft.toSlots().get(0).getPlugin()).isEmpty();
        assertThat(draft.toSlots().get(1).getDatabase()).isEqualTo("a:b");
        assertThat(draft.toSlots().get(1).getPlugin()).isEqualTo("pgoutput");
        assertThat(SettingsDifference.between(NONE, draft).topics()).containsExactly("slots");
        assertThat(SettingsDifference.between(draft, draft.withoutSlot("backup"))
                        .removed())
                .containsExactly("slot backup");
        assertThatThrownBy(() -> NONE.withSlot("changes:app")).hasMessageContaining("expected NAME, or");
        assertThatThrownBy(() -> draft.withSlot("backup")).hasMessageContaining("already");
        assertThatThrownBy(() -> NONE.withoutSlot("backup"))
                .hasMessageContaining("slot 'backup' is not in the settings");
    }

    @Test
    void ident_lines_have_their_own_prefix_and_are_unordered() {
        SettingsDraft draft = NONE.withIdent("staff a b").withIdent("staff c d");

        assertThat(SettingsDifference.between(NONE, draft).added())
                .containsExactly("ident staff a b", "ident staff c d");
        assertThat(SettingsDifference.between(NONE, draft).topics()).containsExactly("pg_ident.conf");
        assertThat(SettingsDifference.between(draft, NONE.withIdent("staff c d").withIdent("staff a b"))
                        .isEmpty())
                .isTrue();
        assertThat(draft.withoutIdent("staff a b").identLines()).containsExactly("staff c d");
    }
}
