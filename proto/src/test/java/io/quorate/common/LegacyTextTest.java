package io.quorate.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The sentences in this test are stored in the Raft logs of released versions. Never reword them. */
class LegacyTextTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            first primary of a new cluster                                   | bootstrap
            the only node that brings data                                   | adoption
            switchover from n1 to n2 by alice@ops                            | switchover
            failover to n2 by alice@ops                                      | forced_failover
            failover to n2 by n1 released the lease: x                       | forced_failover
            n1 released the lease: switchover to n2 by alice@ops             | lease_released
            failover released the lease: failover to n2                      | lease_released
            the lease of n1 expired                                          | lease_expired
            the lease of n1 expired; whether it alone had more is not known  | lease_expired
            nobody holds the lease                                           | no_lease_holder
            restarted in place                                               | restart
            forced failover to n2                                            | unknown
            the lease of n1 was revoked                                      | unknown
            an operator says that n1 released the lease: yes                 | unknown
            ''                                                               | unknown
            """)
    void stored_reasons_keep_their_codes(String reason, String code) {
        assertThat(LegacyText.promotionCause(reason).code()).isEqualTo(code);
        assertThat(PromotionCause.fromCode(code)).isEqualTo(LegacyText.promotionCause(reason));
    }

    @Test
    void writers_produce_the_text_that_released_versions_parse() {
        assertThat(LegacyText.forcedFailoverReason("n2", "alice")).isEqualTo("failover to n2 by alice");
        assertThat(LegacyText.switchoverReason("n1", "n2")).isEqualTo("switchover from n1 to n2");
        assertThat(LegacyText.promotedEvent(7)).isEqualTo("is primary of epoch 7");
    }

    @Test
    void free_text_in_a_reason_never_changes_its_cause() {
        String[] pieces = {
            "failover to ", "switchover from ", " released the lease: ", "the lease of ", " expired", " ", "n1", "\n"
        };
        String[] names = {"n1", "failover", "switchover", "the", "expired"};
        Random random = new Random(1);
        for (int i = 0; i < 5_000; i++) {
            StringBuilder builder = new StringBuilder();
            random.ints(random.nextInt(5), 0, pieces.length).forEach(piece -> builder.append(pieces[piece]));
            String text = builder.toString();
            String node = names[random.nextInt(names.length)];

            assertThat(LegacyText.promotionCause(text)).isNotNull();
            assertThat(LegacyText.promotionCause(LegacyText.forcedFailoverReason(node, text)))
                    .isEqualTo(PromotionCause.FORCED_FAILOVER);
            assertThat(LegacyText.promotionCause(LegacyText.switchoverReason(node, node) + text))
                    .isEqualTo(PromotionCause.SWITCHOVER);
            assertThat(LegacyText.promotionCause(LegacyText.leaseReleasedReason(node, text)))
                    .isEqualTo(PromotionCause.LEASE_RELEASED);
            assertThat(LegacyText.promotionCause(LegacyText.leaseExpiredReason(node) + text))
                    .isEqualTo(PromotionCause.LEASE_EXPIRED);
        }
    }

    @Test
    void a_code_of_a_later_version_is_unknown() {
        assertThat(PromotionCause.fromCode("scheduled_rotation")).isEqualTo(PromotionCause.UNKNOWN);
    }
}
