package io.quorate.agent.feature.backup.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.format.MajorVersions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupPlanValidationTest {
    @ParameterizedTest
    @CsvSource({
        "2.45, false",
        "2.58.0, false",
        "2.59.0, true",
        "2.59.2, true",
        "2.60.1, true",
        "2.60.2, false",
        "2.61.0, false"
    })
    void warns_about_the_versions_in_which_one_repository_stops_the_other(String version, boolean isAffected) {
        assertThat(BackupPlanValidation.asyncArchivingWarning(version).isPresent())
                .isEqualTo(isAffected);
    }

    @Test
    void reports_the_pgbackrest_version_that_a_postgresql_version_requires() {
        assertThat(BackupPlanValidation.tooOld("2.45", 15)).isEmpty();
        assertThat(BackupPlanValidation.tooOld("2.45", 16))
                .contains("pgBackRest 2.45 is installed, but PostgreSQL 16 needs 2.46 or later: install it from the"
                        + " PostgreSQL project's package repository (PGDG)");
        assertThat(BackupPlanValidation.tooOld("2.53", 17))
                .hasValueSatisfying(why -> assertThat(why).contains("2.53.1"));
        assertThat(BackupPlanValidation.tooOld("2.55.0", 18)).isEmpty();
        assertThat(BackupPlanValidation.tooOld("2.59.1", MajorVersions.NEWEST)).isPresent();
        assertThat(BackupPlanValidation.tooOld("2.60.0", 19)).isEmpty();
        assertThat(BackupPlanValidation.tooOld("2.9", 13))
                .hasValueSatisfying(why ->
                        assertThat(why).startsWith("pgBackRest 2.9 is installed, but Quorate needs 2.45 or later"));
    }
}
