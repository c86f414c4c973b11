package io.quorate.consensus.needs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.opentest4j.TestAbortedException;

class NeedsTest {
    private static final String NO_TOOL = "no-such-tool";

    private final String original = System.getProperty(Needs.RELEASE_RUN, "false");

    @Requires(tools = NO_TOOL)
    private static final class MissingTool {}

    @Requires(minPostgres = 99, tools = NO_TOOL)
    private static final class LaterVersion {}

    @Requires(maxPostgres = 9)
    private static final class EarlierVersion {}

    @Requires(minPostgres = 13, tools = "postgresql")
    private static final class Met {}

    @AfterEach
    void restore_the_property() {
        System.setProperty(Needs.RELEASE_RUN, original);
    }

    @Test
    void an_unmet_need_skips_the_test() {
        System.setProperty(Needs.RELEASE_RUN, "false");

        assertThat(check(MissingTool.class)).contains("the test needs " + NO_TOOL);
        assertThatThrownBy(() -> Needs.require(false, "a disk")).isInstanceOf(TestAbortedException.class);
    }

    @Test
    void an_unmet_need_fails_a_release_run() {
        System.setProperty(Needs.RELEASE_RUN, "true");

        assertThatThrownBy(() -> check(MissingTool.class))
                .isInstanceOf(AssertionError.class)
                .hasMessageEndingWith(NO_TOOL);
        assertThatThrownBy(() -> Needs.require(false, "a disk")).isInstanceOf(AssertionError.class);
    }

    @Test
    @Requires(tools = "postgresql")
    void a_release_run_skips_only_the_tests_for_other_versions() {
        System.setProperty(Needs.RELEASE_RUN, "true");

        assertThat(check(LaterVersion.class)).isPresent();
        assertThat(check(EarlierVersion.class)).isPresent();
        assertThat(check(Met.class)).isEmpty();
    }

    private static Optional<String> check(Class<?> test) {
        return Needs.check(test.getAnnotation(Requires.class));
    }
}
