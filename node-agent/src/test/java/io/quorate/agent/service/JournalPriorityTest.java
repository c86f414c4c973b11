package io.quorate.agent.service;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalPriorityTest {
    @TempDir
    Path folder;

    private Path stream = Path.of("");

    @BeforeEach
    void connect() throws IOException {
        stream = Files.createSymbolicLink(folder.resolve("2"), Path.of("socket:[4711]"));
    }

    private String prefix(String journal, Level level) {
        LoggingEvent event = new LoggingEvent();
        event.setLevel(level);
        return new JournalPriority(Map.of("JOURNAL_STREAM", journal), stream).convert(event);
    }

    @Test
    void lines_for_the_journal_get_a_priority_prefix() {
        assertThat(prefix("8:4711", Level.ERROR)).isEqualTo("<3>");
        assertThat(prefix("8:4711", Level.WARN)).isEqualTo("<4>");
        assertThat(prefix("8:4711", Level.INFO)).isEqualTo("<6>");
        assertThat(prefix("8:4711", Level.DEBUG)).isEqualTo("<7>");
    }

    @Test
    void a_file_or_a_terminal_gets_the_line_as_it_is() throws IOException {
        assertThat(prefix("8:4712", Level.ERROR)).isEmpty();
        assertThat(prefix("", Level.ERROR)).isEmpty();
        Files.delete(stream);
        assertThat(prefix("8:4711", Level.ERROR)).isEmpty();
    }
}
