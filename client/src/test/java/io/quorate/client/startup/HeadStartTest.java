package io.quorate.client.startup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.security.GeneralSecurityException;
import org.junit.jupiter.api.Test;

/** Tests the warm-up directly, because a failure would be invisible in clusterctl: commands would only be slower. */
class HeadStartTest {
    @Test
    void all_that_is_made_ahead_of_a_call_can_be_made() throws IOException, GeneralSecurityException {
        assertThat(HeadStart.prepareCalls(true)).contains("quorate");
        assertThat(HeadStart.makeKey().getPublic().getAlgorithm()).isEqualTo("EC");
    }
}
