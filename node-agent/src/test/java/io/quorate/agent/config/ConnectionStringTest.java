package io.quorate.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConnectionStringTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "host=db1,::1 port=,6432 password='a b+c' sslmode=require",
                " host = 'db1, [::1]' port=5432,6432 password=a\\ b+c sslmode=require\n",
                "postgresql://quorate_replication:a%20b+c@db1,[::1]:6432/postgres?sslmode=require"
            })
    void keywords_and_uris_name_the_same_source(String text) {
        assertThat(source(text))
                .isEqualTo(new Source(List.of("db1:5432", "[::1]:6432"), true, "", "", SourceLogin.DEFAULT));
        assertThat(ConnectionString.parse(text).value("password")).contains("a b+c");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "host=/tmp|invalid host",
                "host=a,b,c port=1,2|one port for all",
                "host=a port=70000|70000",
                "host=a user=replicator|expected quorate_replication",
                "host=a sslmode=verify-full|verify-full",
                "host=a sslcrl=k|unsupported keyword",
                "host=a sslkey=|absolute path",
                "host=a sslcert=/c|require each other",
                "host=a sslmode=require sslrootcert=/ca|require each other",
                "host=a allow_cleartext=1|true or false",
                "host=a user=|for user",
                "host=|invalid host"
            })
    void an_unusable_string_is_refused_without_its_password(String text, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> source(text + " password=secret"))
                .withMessageContaining(message)
                .withMessageNotContaining("secret");
    }

    @Test
    void random_text_is_read_or_refused_without_its_password() {
        List<String> pieces = List.of(
                "host=",
                "port=",
                "user=",
                "sslmode=",
                " password=secret ",
                "postgresql://",
                "a",
                "5",
                ",",
                " ",
                "'",
                "\\",
                "[",
                "]",
                ":",
                "@",
                "%",
                "?",
                "&",
                "\n");
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            String text = random.ints(1 + random.nextInt(8), 0, pieces.size())
                    .mapToObj(pieces::get)
                    .collect(Collectors.joining());
            String result;
            try {
                result = source(text).toString();
            } catch (IllegalArgumentException refused) {
                result = String.valueOf(refused.getMessage());
            }
            assertThat(result).as(text).doesNotContain("secret");
        }
    }

    @Test
    void omitted_tls_options_keep_their_previous_values() {
        Source verified = source("host=a sslmode=verify-full sslrootcert=/ca sslcert=/c sslkey=/k");
        assertThat(after(source("host=a sslmode=require"), "host=a").sslMode()).isEqualTo("require");
        assertThat(after(verified, "host=b").login()).isEqualTo(verified.login());
        assertThat(after(verified, "host=a sslmode=prefer sslcert=''")).isEqualTo(source("host=a"));
    }

    @Test
    void only_the_same_hosts_keep_getting_a_password_in_clear_text() {
        for (Source previous :
                List.of(source("host=a allow_cleartext=true"), source("host=a").with(SourceLogin.UNSPECIFIED))) {
            assertThat(after(previous, "host=a")).isEqualTo(previous);
            assertThat(after(previous, "host=a,b").login()).isEqualTo(SourceLogin.DEFAULT);
            assertThat(after(previous, "host=a allow_cleartext=false")).isEqualTo(source("host=a"));
        }
    }

    private static Source after(Source previous, String text) {
        return ConnectionString.parse(text).toSource("", "", previous);
    }

    private static Source source(String text) {
        return ConnectionString.parse(text).requireReplicationRole().toSource("", "");
    }
}
