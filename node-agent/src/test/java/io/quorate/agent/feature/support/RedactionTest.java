package io.quorate.agent.feature.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("lengthy")
class RedactionTest {
    private final WordFilter words = new WordFilter();
    private final ConfigFilter config = new ConfigFilter(words);

    RedactionTest() throws IOException {}

    @Test
    void ordinary_messages_are_unchanged() {
        String line =
                "2026-01-02T03:04:05.678Z WARN  AgentLoop: the deadline has passed: PT4H3M10.41S 500ms lsn=\"1A/3000F28\" 00000002000000000000001F";
        assertThat(words.apply(line)).isEqualTo(line);
    }

    @Test
    void a_token_with_an_unknown_word_is_removed_as_a_whole() {
        assertThat(words.apply("invalid value \"7,a(xq9z-12\" reason=\"xq9z\" for пароль"))
                .isEqualTo("invalid value <removed> reason=<removed> for <removed>");
    }

    @Test
    void known_words_and_numbers_are_removed_if_they_are_configured_or_labelled() {
        assertThat(config.parameter("archive_command", "copy -p 90817263 %p")).isEqualTo("archive_command = <removed>");
        assertThat(config.parameter("app.value", "lease-table")).isEqualTo("app.value = <removed>");
        assertThat(words.apply("copy -p 90817263 file, lease-table\nfailed: PGPASSWORD='one two' copy\nnext"))
                .isEqualTo("copy -p <removed> file, <removed>\nfailed: <removed>\nnext");
    }

    @Test
    void malformed_lines_reveal_nothing() {
        assertThat(config.parameter("timezone", "UTC # xq9z")).isEqualTo("timezone = <removed>");
        assertThat(config.parameter("xq9z", "123456")).isEqualTo("<removed> = <removed>");
        assertThat(config.rules(
                        "host all all all ldap \"ldapbindpasswd=one # two\" \\\r\n three # four\r\n# five\\\nsix\n"))
                .isEqualTo("host all all all ldap ldapbindpasswd=<removed> <removed>\n");
    }

    @Test
    void a_secret_is_removed_from_random_text() {
        List<String> parts =
                List.of("xq9z", " ", "=", "\"", "'", "\\", "\n", "\r", "#", ",", "$1", "host", "0/1", "\0", "é");
        Random random = new Random(1);
        for (int i = 0; i < 2000; i++) {
            String text = random.ints(12, 0, parts.size()).mapToObj(parts::get).collect(Collectors.joining());
            assertThat(words.apply(text) + config.rules(text) + config.parameter("work_mem", text))
                    .doesNotContain("xq9z");
        }
    }

    @Test
    void the_name_of_the_upstream_node_is_not_treated_as_a_secret() {
        assertThat(config.parameter("quorate.upstream", "node-a")).endsWith("'node-a'");
        assertThat(words.apply("following node-a")).isEqualTo("following node-a");
    }

    @Test
    void passwords_of_digits_or_known_words_are_removed_from_expanded_commands_and_the_output_of_hooks() {
        words.deny("copy -p standby -n 739 'lease table' %p");

        assertThat(
                        words.apply(
                                "copy -p standby -n 739 'lease table' file\nThe failed archive command was: old 9081726\nexited with code 1: output=5647382"))
                .doesNotContain("standby", "739", "lease table", "9081726", "5647382");
    }
}
