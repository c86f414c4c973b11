package io.quorate.client.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.output.Style;
import io.quorate.common.status.EpochBegin;
import io.quorate.proto.v1.Promotion;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LastChangeTest {
    @Test
    void a_later_epoch_of_the_same_primary_hides_no_loss() {
        Promotion second = Promotion.newBuilder().setHolder("n2").build();
        List<EpochBegin> epochs = List.of(
                new EpochBegin(second, Optional.of("n2"), EpochBegin.Loss.NOTHING, List.of()),
                new EpochBegin(second, Optional.of("n1"), EpochBegin.Loss.NOT_KNOWN, List.of()));

        assertThat(HistoryText.lastChange(epochs, Style.PLAIN))
                .isEqualTo("last change of primary: n1 -> n2; it is unknown whether writes were lost\n");
    }
}
