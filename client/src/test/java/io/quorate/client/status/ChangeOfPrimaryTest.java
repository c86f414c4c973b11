package io.quorate.client.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Decisions;
import io.quorate.proto.v1.NumberedDecision;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChangeOfPrimaryTest {
    @Test
    void selects_the_decisions_before_and_after_the_last_grant() {
        List<NumberedDecision> all = new ArrayList<>();
        for (int number = 1; number <= 60; number++) {
            all.add(Decisions.decision(number, "n1", number <= 30 ? 4 : 5, "N50", "decided"));
        }

        assertThat(ChangeOfPrimary.of(all))
                .extracting(NumberedDecision::getNumber)
                .startsWith(23L)
                .endsWith(42L);
        assertThat(ChangeOfPrimary.of(List.of())).isEmpty();
    }
}
