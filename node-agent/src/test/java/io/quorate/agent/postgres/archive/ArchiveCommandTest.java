package io.quorate.agent.postgres.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ArchiveCommandTest {
    @Test
    void placeholders_are_filled_in_as_postgresql_does() {
        assertThat(ArchiveCommand.expand("cp '%p' /a/%f && date +%%s # $1 %x", "/d/pg_wal/0A", "0A"))
                .isEqualTo("cp '/d/pg_wal/0A' /a/0A && date +%s # $1 %x");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "test ! -f /a/%f && cp %p /a/%f",
                "test ! -f /a/%f && cp %p /a/ && sync /a/%f",
                "test ! -f /a/%f && gzip <%p >/a/%f",
                "[ ! -e \"/a/%f\" ] && cp \"%p\" \"/a/%f\"",
                "test ! -f /a/%f && cp %p /a/%f.part && mv /a/%f.part /a/%f",
                "test ! -f '/a/%f' && gzip < %p > '/a/%f'",
                "test -f /a/%f || { t=$(mktemp /a/%f.XXXXXX) && cp %p $t && mv $t /a/%f; }; cmp %p /a/%f && sync /a"
            })
    void the_destination_of_a_plain_copy_is_known(String command) {
        assertThat(ArchiveCommand.destination(command, "0A").orElseThrow()).matches("[\"']?/a/0A[\"']?");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "cp %p /a/%f",
                "test ! -f ../a/%f && cp %p ../a/%f",
                "test ! -f /a/$(date +%F)/%f && cp %p /a/$(date +%F)/%f",
                "test ! -f /a/%f && cp %p /a/%f && scp %p host:/b",
                "test ! -f /a/%f && cp %p /a/%f; cp %p /b/%f",
                "test ! -f /a/%f && zstd %p -o /a/%f",
                "test ! -f /a/%f && cp %p /a/%f && mv /a/%f /b/%f",
                "test ! -f /a/%f && cp %p /b/%f",
                "test ! -f /a/%f && gzip < %p > /a/%f.gz",
                "test ! -f /a/paused && cp %p /a/%f"
            })
    void no_destination_is_guessed_for_any_other_command(String command) {
        assertThat(ArchiveCommand.destination(command, "0A")).isEmpty();
    }

    @Test
    void a_destination_is_always_one_literal_word_for_the_shell() {
        List<String> pieces = List.of("/", "a", "%f", "%f", "%%", " ", "'", "\"", "$", "`", ";", "\\", "*", "\n", "&");
        Random random = new Random(1);
        int recognised = 0;
        for (int round = 0; round < 20_000; round++) {
            String quote = List.of("", "'", "\"").get(random.nextInt(3));
            StringBuilder path = new StringBuilder(quote + "/");
            random.ints(random.nextInt(5), 0, pieces.size()).forEach(index -> path.append(pieces.get(index)));
            String command = "test ! -f " + path + quote + " && cp %p " + path + quote;
            for (String word :
                    ArchiveCommand.destination(command, "0A").stream().toList()) {
                assertThat(word).as(command).matches("/[/a0A%]*|'/[^']*'|\"/[^\"$`\\\\]*\"");
                recognised++;
            }
        }
        assertThat(recognised).isPositive();
    }

    @Test
    void only_a_plain_pgbackrest_command_reports_that_a_file_is_already_archived() {
        String ofSetup = "pgbackrest --stanza=shop --repo1-path='/srv/a&b' --pg1-path=\"${PGDATA:-$(pwd -P)}\""
                + " archive-push \"%p\"";

        assertThat(ArchiveCommand.isDuplicateError(ofSetup, 45)).isTrue();
        assertThat(ArchiveCommand.isDuplicateError(ofSetup, 104)).isFalse();
        assertThat(ArchiveCommand.reportsDuplicates("/usr/bin/pgbackrest archive-push %p"))
                .isTrue();
        assertThat(ArchiveCommand.reportsDuplicates("pgbackrest archive-push %p && cp %p /a"))
                .isFalse();
        assertThat(ArchiveCommand.isDuplicateError("cp %p /srv/pgbackrest/%f", 45))
                .isFalse();
    }
}
