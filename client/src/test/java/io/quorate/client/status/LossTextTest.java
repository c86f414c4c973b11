package io.quorate.client.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.output.Style;
import io.quorate.proto.v1.LossPrediction;
import java.util.List;
import org.junit.jupiter.api.Test;

class LossTextTest {
    @Test
    void only_an_automatic_recovery_without_lost_writes_counts_as_survival() {
        LossPrediction automatic =
                LossPrediction.newBuilder().setAutomatic(true).build();
        List<LossPrediction> losses = List.of(
                automatic.toBuilder()
                        .addNodes("n1")
                        .setDetail("n2 takes over")
                        .setMayLoseWrites(true)
                        .build(),
                automatic.toBuilder().addNodes("n2").build(),
                automatic.toBuilder().setSite("east").build(),
                LossPrediction.newBuilder()
                        .setSite("west")
                        .setDetail("writes stop")
                        .build());

        assertThat(LossText.summary(losses, Style.PLAIN)).isEqualTo("""
                survives the loss of any one of: n2, site east
                loss of n1: n2 takes over; acknowledged writes can be lost
                loss of site west: writes stop; no acknowledged write is lost
                """);
    }
}
