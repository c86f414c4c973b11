package io.quorate.agent.feature.backup.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.os.InputLimit;
import io.quorate.agent.os.SmallHeap;
import io.quorate.agent.postgres.backup.StoredBackup;
import java.io.BufferedWriter;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupInfoTest {
    /** Output of pgBackRest 2.45, without the fields that are not read. */
    private static final String TWO_SYSTEMS = """
            [{"archive":[{"database":{"id":1},"id":"15-1","max":"000000030000000000000007","min":"000000030000000000000005"},
             {"database":{"id":2},"id":"15-2","max":"000000070000000000000012","min":"00000004000000000000000D"}],
            "backup":[{"database":{"id":1,"repo-key":1},"error":false,"info":{"delta":30484373,"repository":{"delta":4069007,"size":4069007},
              "size":30484373},"label":"20261223-104625F","timestamp":{"start":1798022785,"stop":1798022789},"type":"full"},
             {"database":{"id":2,"repo-key":1},"error":true,"info":{"delta":30607253,"repository":{"delta":4078156,"size":4078156},
              "size":30607253},"label":"20261223-104711F","timestamp":{"start":1798022831,"stop":1798022834},"type":"full"}],
            "db":[{"id":1,"system-id":7722449001220116543,"version":"15"},{"id":2,"system-id":7722449126828784897,"version":"15"}],
            "name":"local","status":{"code":0,"message":"ok"}}]""";

    @Test
    void backups_are_reported_with_their_system_identifier() throws IOException {
        BackupInfo info = parse(TWO_SYSTEMS);

        assertThat(info.systems()).containsExactly(7722449001220116543L, 7722449126828784897L);
        assertThat(info.backups())
                .extracting(StoredBackup::label)
                .containsExactly("20261223-104625F", "20261223-104711F");
        assertThat(info.present())
                .containsExactly(new StoredBackup(
                        "20261223-104711F",
                        "full",
                        7722449126828784897L,
                        false,
                        Instant.ofEpochSecond(1798022831),
                        Instant.ofEpochSecond(1798022834),
                        Optional.empty(),
                        30607253,
                        4078156,
                        true));
        assertThat(info.lastSegment()).contains("000000070000000000000012");
    }

    /** After a restore is undone, the stanza contains the same system identifier twice. */
    @Test
    void earlier_backups_count_as_former_even_with_the_same_system_identifier() throws IOException {
        BackupInfo info = parse(TWO_SYSTEMS.replace(
                "\"version\":\"15\"}],", "\"version\":\"15\"},{\"id\":3,\"system-id\":7722449001220116543}],"));
        assertThat(info.backups()).hasSize(2);
        assertThat(info.present()).isEmpty();
        assertThat(info.lastSegment()).isEmpty();
    }

    @Test
    void an_unreadable_repository_is_not_treated_as_empty() {
        assertThatThrownBy(
                        () -> parse("[{\"repo\":[{\"status\":{\"code\":99,\"message\":\"[PathOpenError] denied\"}}]}]"))
                .hasMessageContaining("denied");
        assertThatThrownBy(() -> parse("")).isInstanceOf(IOException.class);
    }

    @Test
    void corrupted_output_is_either_parsed_or_rejected() {
        Random random = new Random(21);
        for (int i = 0; i < 2_000; i++) {
            StringBuilder text = new StringBuilder(TWO_SYSTEMS);
            int at = random.nextInt(text.length());
            text.replace(at, at + random.nextInt(4), String.valueOf("09F-.e\"[{ ".charAt(random.nextInt(10))));
            try {
                assertThat(parse(text.toString()).backups()).hasSizeLessThan(3);
            } catch (IOException refused) {
                assertThat(refused).hasMessageMatching("(?s).+");
            }
        }
    }

    @Test
    void a_stanza_that_does_not_exist_yet_has_no_backups() throws IOException {
        BackupInfo info = parse(
                "[{\"backup\":[],\"db\":[],\"name\":\"x\",\"status\":{\"code\":1,\"message\":\"missing stanza path\"}}]");
        assertThat(info.systems()).isEmpty();
        assertThat(info.present()).isEmpty();
        assertThat(parse("[]").backups()).isEmpty();
    }

    @Test
    void truncated_output_is_never_a_shorter_list() {
        for (int length = 0; length < TWO_SYSTEMS.length() - 1; length += 7) {
            String start = TWO_SYSTEMS.substring(0, length);
            assertThatThrownBy(() -> parse(start)).isInstanceOf(IOException.class);
        }
    }

    @Test
    void half_a_year_of_hourly_backups_fits_into_a_small_heap(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("info.json");
        try (BufferedWriter json = Files.newBufferedWriter(file)) {
            json.write("[{\"backup\":[");
            List<String> week = new ArrayList<>();
            for (int hour = 0; hour < 26 * 168; hour++) {
                if (hour % 168 == 0) {
                    week.clear();
                }
                String label = "\"20260101-000000F_20260101-" + hour + "I\"";
                json.write((hour == 0 ? "" : ",") + "{\"label\":" + label + ",\"reference\":" + week + "}");
                week.add(label);
            }
            json.write("]}]");
        }
        assertThat(SmallHeap.run(BackupInfoTest.class, file.toString())).isEqualTo("4368 backups, 136 damaged");
    }

    public static void main(String[] arguments) throws IOException {
        BackupInfo info = BackupInfoReader.read(Files.newInputStream(Path.of(arguments[0])));
        BackupInfo.Damage damage = BackupInfo.Damage.MISSING_FILES;
        List<String> damaged =
                info.with(damage, List.of(info.labels().get(200))).labelsWith(damage);
        System.out.println(info.backups().size() + " backups, " + damaged.size() + " damaged");
    }

    @Test
    void output_above_the_limits_is_an_error() {
        assertThatThrownBy(() ->
                        parse("[{\"backup\":[" + "{},".repeat(InputLimit.BACKUP_LIST_BYTES.value() / 600) + "{}]}]"))
                .hasMessageContaining("the list of backups in the repository exceeds the limit");
        assertThatThrownBy(() -> parse("[{\"backup\":[{" + " ".repeat(InputLimit.BACKUP_ENTRY_BYTES.value()) + "}]}]"))
                .hasMessageContaining("one entry in the output of pgbackrest info exceeds the limit");
    }

    static BackupInfo parse(String json) throws IOException {
        return BackupInfoReader.read(new ByteArrayInputStream(json.getBytes(StandardCharsets.UTF_8)));
    }
}
