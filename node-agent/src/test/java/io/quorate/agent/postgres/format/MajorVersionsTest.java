package io.quorate.agent.postgres.format;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MajorVersionsTest {
    @ParameterizedTest
    @CsvSource({"130021,13.21", "140018,14.18", "150013,15.13", "160009,16.9", "170005,17.5"})
    void only_minor_versions_before_the_fix_of_synchronous_commits_need_an_update(int number, String version) {
        assertThat(MajorVersions.requiredUpdate(number - 1)).contains(version);
        assertThat(MajorVersions.requiredUpdate(number)).isEmpty();
    }

    @Test
    void later_major_versions_have_that_fix_from_their_first_release() {
        assertThat(MajorVersions.requiredUpdate(180_000)).isEmpty();
    }
}
