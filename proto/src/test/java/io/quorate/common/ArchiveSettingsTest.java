package io.quorate.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ArchiveSettingsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | work_mem=4MB
            true  | archive_mode=on;archive_command=
            true  | archive_mode=off;archive_command=upload %p
            true  | archive_mode=off;archive.required=on
            true  | archive.required=on;archive_command=pgbackrest --stanza=a --pg1-path="${PGDATA:-$(pwd -P)}" archive-push "%p"
            true  | archive_mode=on;archive_command=/bin/true
            true  | check.allow_no_backups=off
            false | check.allow_no_backups=on
            false | backup.stanza=demo
            false | dump.directory=/srv/dumps
            false | archive_command=pgbackrest --stanza=a archive-push %p
            false | archive_library=basic_archive
            false | archive.required=on
            """)
    void a_cluster_lacks_backups_without_backups_dumps_an_own_archiver_or_a_declaration(boolean lacks, String text) {
        Map<String, String> parameters = new HashMap<>();
        for (String assignment : text.split(";", -1)) {
            String[] parts = assignment.split("=", 2);
            parameters.put(parts[0], parts[1]);
        }

        assertThat(new ArchiveSettings(parameters).lacksBackups()).isEqualTo(lacks);
    }
}
