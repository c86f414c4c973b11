package io.quorate.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ProblemCodeTest {
    @Test
    void a_hint_has_a_command_for_every_clusterctl_call_that_it_mentions() {
        for (ProblemCode code : ProblemCode.values()) {
            Hint hint = code.hint("n2");

            assertThat(hint.commands().stream().filter(line -> line.startsWith("clusterctl ")))
                    .as(code.id())
                    .hasSize(hint.text().split("clusterctl ", -1).length - 1)
                    .allMatch(hint.text()::contains);
        }
    }

    @Test
    void a_code_of_a_later_version_keeps_its_identifier() {
        Remark remark = new Remark("of_a_later_version", "text", "value");

        assertThat(remark.id()).isEqualTo("of_a_later_version");
        assertThat(remark.code()).isEqualTo(ProblemCode.UNKNOWN);
        assertThat(OperationCode.of("of_a_later_version")).isEqualTo(OperationCode.UNKNOWN);
        assertThat(EventCode.of("of_a_later_version")).isEqualTo(EventCode.UNKNOWN);
    }

    @Test
    void a_malformed_identifier_becomes_unknown() {
        assertThat(List.of("", "two words", "x".repeat(65)))
                .allSatisfy(id -> assertThat(new Remark(id, "text", "").id()).isEqualTo("unknown"));
    }

    @Test
    void the_code_of_an_event_is_read_back_from_its_facts() {
        List<String> stored = List.of(EventCode.HOOK_FAILED.asFact(), "a fact");

        assertThat(stored.get(0)).isEqualTo("code: hook_failed");
        assertThat(EventCode.idOf("any wording", stored)).isEqualTo("hook_failed");
        assertThat(EventCode.withoutCode(stored)).containsExactly("a fact");
        assertThat(EventCode.idOf("is primary of epoch 3", List.of())).isEqualTo("promoted");
    }
}
