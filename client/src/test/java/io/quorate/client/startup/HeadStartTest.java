package io.quorate.client.startup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.security.GeneralSecurityException;
import org.junit.jupiter.api.Test;

/** Tests the warm-up directly, because a failure would be invisible in clusterctl: commands would only be slower. */
class HeadStartTest {
    @Test
    void every_warm_up_step_succeeds() throws IOException, GeneralSecurityException {
        assertThat(HeadStart.prepareCalls(true)).contains("quorate");
        assertThat(HeadStart.generateKey().getPublic().getAlgorithm()).isEqualTo("EC");
    }
}
