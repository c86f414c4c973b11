package io.quorate.agent.postgres.archive;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ArchiveCommandTest {
    @Test
    void placeholders_are_filled_in_as_postgresql_does() {
        assertThat(ArchiveCommand.of("cp '%p' /a/%f && date +%%s # $1 %x", "/d/pg_wal/0A", "0A"))
                .isEqualTo("cp '/d/pg_wal/0A' /a/0A && date +%s # $1 %x");
    }

    @Test
    void only_pgbackrest_by_itself_tells_what_it_has() {
        String ofSetup = "pgbackrest --stanza=shop --repo1-path='/srv/a&b' --pg1-path=\"${PGDATA:-$(pwd -P)}\""
                + " archive-push \"%p\"";

        assertThat(ArchiveCommand.saysThatItHas(ofSetup, 45)).isTrue();
        assertThat(ArchiveCommand.saysThatItHas(ofSetup, 104)).isFalse();
        assertThat(ArchiveCommand.tellsWhatItHas("/usr/bin/pgbackrest archive-push %p"))
                .isTrue();
        assertThat(ArchiveCommand.tellsWhatItHas("pgbackrest archive-push %p && cp %p /a"))
                .isFalse();
        assertThat(ArchiveCommand.saysThatItHas("cp %p /srv/pgbackrest/%f", 45)).isFalse();
    }
}
