package io.quorate.agent.feature.adoption.importer;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SettingsCommandsTest {

    @Test
    void logical_slots_wait_for_a_restart() {
        PostgresSettings settings = new PostgresSettings(
                        Map.of("archive_command", "cp %p '/a/%f'"), List.of("host all all all md5"), List.of("m a b"))
                .withSlots(List.of(new PermanentSlot("backup", "", ""), new PermanentSlot("c", "app", "pgoutput")));

        assertThat(SettingsCommands.of(PostgresSettings.NONE)).isEmpty();
        assertThat(String.join("\n", SettingsCommands.of(settings))).isEqualTo("""
                clusterctl settings set \\
                  'archive_command=cp %p '\\''/a/%f'\\''' \\
                  --add-hba 'host all all all md5' \\
                  --add-ident 'm a b' \\
                  --add-slot backup
                clusterctl restart --pending
                clusterctl settings set \\
                  --add-slot c:app:pgoutput
                clusterctl restart --pending""");
    }

    @Test
    void a_shell_sees_each_text_as_one_word_unchanged() throws IOException {
        String letters = "'\"\\$`!*?[]{}()<>|&;~# \t=ab\u00FC";
        Random random = new Random(7);
        List<String> texts = Stream.generate(() -> random.ints(random.nextInt(9), 0, letters.length())
                        .mapToObj(each -> String.valueOf(letters.charAt(each)))
                        .collect(Collectors.joining()))
                .limit(2000)
                .toList();
        String words = texts.stream().map(SettingsCommands::shellQuote).collect(Collectors.joining(" "));

        Process shell = new ProcessBuilder("sh").start();
        try (var in = shell.getOutputStream()) {
            in.write(("printf '%s\\n' " + words).getBytes(StandardCharsets.UTF_8));
        }

        assertThat(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .isEqualTo(String.join("\n", texts) + "\n");
    }

    @Test
    void secrets_are_left_for_the_operator_to_fill_in() {
        PostgresSettings settings = new PostgresSettings(
                Map.of("archive_command", "PGPASSWORD=zq7 push"),
                List.of("host all all all ldap ldapbindpasswd=zq7"),
                List.of());

        assertThat(SettingsCommands.of(settings).toString())
                .contains("archive_command=(hidden)")
                .doesNotContain("zq7");
    }
}
