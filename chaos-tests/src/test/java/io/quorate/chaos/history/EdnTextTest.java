package io.quorate.chaos.history;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.history.HistoryFile.Format;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class EdnTextTest {
    private static final String CONTROLS =
            IntStream.range(0, 0xA0).mapToObj(Character::toString).collect(Collectors.joining());

    static Stream<String> texts() {
        return Stream.of(
                "the primary's host is killed, and soon a standby's host loses power",
                "",
                " ",
                "nil",
                "true",
                "false",
                "1st",
                "-1",
                ":keyword",
                "#tag {} [] () ; comment",
                "\"C:\\\" said\r\n\tn2",
                "\\n \\u0041 \\",
                "\u00FC \u6F22 \uD83D\uDE00 \u2028",
                CONTROLS);
    }

    private static Event failure(String text) {
        Stamp stamp = new Stamp(text, true, 1, 1, text, Isolation.SERIALIZABLE);
        Operation probe = new Operation.Probe(text, Optional.empty());
        return new Event(1, EventType.FAIL, new ProcessId(3), probe, 42, Optional.of(stamp), Optional.of(text));
    }

    private static Event nemesis(String text) {
        Fault fault = new Fault(4, text, Fault.Stage.INJECT, true, List.of(text, text), Optional.of(text));
        return new Event(0, EventType.INFO, ProcessId.NEMESIS, fault, 7, Optional.empty(), Optional.empty());
    }

    private static Map<?, ?> read(Event event) {
        return read(HistoryFile.line(Format.EDN, event));
    }

    private static Map<?, ?> read(String line) {
        return (Map<?, ?>) requireNonNull(EdnReader.read(line));
    }

    private static Object at(Map<?, ?> map, String... keys) {
        Object value = map;
        for (String key : keys) {
            value = requireNonNull(((Map<?, ?>) value).get(new Keyword(key)));
        }
        return value;
    }

    @ParameterizedTest
    @MethodSource("texts")
    void arbitrary_text_is_read_back_unchanged(String text) {
        Map<?, ?> failure = read(failure(text));
        assertThat(at(failure, "error")).isEqualTo(text);
        assertThat(at(failure, "node")).isEqualTo(text);
        assertThat(at(failure, "lsn")).isEqualTo(text);
        assertThat(at(failure, "value", "asked")).isEqualTo(text);

        Map<?, ?> nemesis = read(nemesis(text));
        assertThat(at(nemesis, "f")).isEqualTo("inject-" + text.replace(' ', '-'));
        assertThat(at(nemesis, "value", "targets")).isEqualTo(List.of(text, text));
        assertThat(at(nemesis, "value", "evidence")).isEqualTo(text);
    }

    @ParameterizedTest
    @MethodSource("texts")
    void an_event_has_one_line_in_both_formats(String text) throws Exception {
        String json = HistoryFile.line(Format.JSON_LINES, nemesis(text));

        assertThat(HistoryFile.line(Format.EDN, failure(text)).lines()).hasSize(1);
        assertThat(HistoryFile.line(Format.EDN, nemesis(text)).lines()).hasSize(1);
        assertThat(json.lines()).hasSize(1);
        assertThat(new ObjectMapper().readTree(json).get("f").textValue()).endsWith(text.replace(' ', '-'));
    }

    @Test
    void an_unpaired_surrogate_does_not_abort_a_run(@TempDir Path directory) throws Exception {
        Path path = directory.resolve("history.edn");
        try (HistoryFile file = new HistoryFile(path, Format.EDN)) {
            file.write(failure("half \uD83D"));
        }

        assertThat(at(read(Files.readString(path)), "error")).isEqualTo("half ?");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "nil,", "1st", "the primary's", "a b", "a/b", "\u00FC"})
    void free_text_is_rejected_as_a_keyword(String text) {
        assertThatThrownBy(() -> new Keyword(text)).isInstanceOf(IllegalArgumentException.class);
    }

    /** Without a strict reader, the tests above would prove nothing. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "{:f :a,-b}",
                "{:f :the-primary's}",
                "{:f :1st}",
                "{:f :}",
                "\"\\u0001\"",
                "\"a\"b\"",
                "1 2",
                "01",
                "1st",
                "symbol",
                "{:a 1, :a 2}",
                "[1",
                "",
            })
    void the_reader_refuses_what_is_not_in_the_format(String text) {
        assertThatThrownBy(() -> EdnReader.read(text)).isInstanceOf(IllegalArgumentException.class);
    }
}
