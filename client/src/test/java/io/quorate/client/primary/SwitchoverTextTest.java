package io.quorate.client.primary;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.proto.v1.SwitchoverProgress;
import org.junit.jupiter.api.Test;

class SwitchoverTextTest {
    @Test
    void the_result_names_an_expired_lease_even_if_the_target_became_primary() {
        SwitchoverProgress last = SwitchoverProgress.newBuilder()
                .setSucceeded(true)
                .setPrimary("n2")
                .setEpoch(4)
                .setDetail("n2 is primary in epoch 4; the lease of n1 expired during the switchover")
                .build();

        assertThat(new SwitchoverText("switchover", false).result(last))
                .isEqualTo(
                        "switchover done: n2 is primary, epoch 4; the old primary was killed, because its lease expired during the switchover\n");
    }
}
