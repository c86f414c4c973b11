package io.quorate.agent.postgres.archive;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ArchiverTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "postgres: archiver ",
                "postgres: 15/main: archiver",
                "postgres: archiver archiving 000000020000000000000005",
                "postgres: shop: archiver last was 00000005.history   ",
                "postgres: archiver failed on 000000020000000000000008.partial"
            })
    void the_archiver_is_recognised_by_its_title_in_every_state(String title) {
        assertThat(Archiver.isTitle(title)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "postgres: archiver shop 10.0.0.7(51234) idle",
                "postgres: archiver archiving [local] idle",
                "postgres: archiver archiving [local] ",
                "postgres: walsender archiver 10.0.0.7(51234) streaming 0/5000000",
                "postgres: checkpointer "
            })
    void a_session_of_a_role_named_archiver_is_not_the_archiver(String title) {
        assertThat(Archiver.isTitle(title)).isFalse();
    }
}
