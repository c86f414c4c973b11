package io.quorate.agent.service;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Begins a line of the log with its priority, where systemd's journal reads it: {@code journalctl -p err} then finds what somebody has to get up
 * for (sd-daemon(3)). Elsewhere it is nothing.
 */
public final class JournalPriority extends ClassicConverter {
    private static final String VARIABLE = "JOURNAL_STREAM";

    private final boolean isRead;

    /** For {@code logback.xml}. */
    public JournalPriority() {
        this(System.getenv(), Path.of("/proc/self/fd/2"));
    }

    /** @param stream where the log goes; whoever starts a program with another one hands the variable on all the same */
    JournalPriority(Map<String, String> environment, Path stream) {
        String journal = environment.getOrDefault(VARIABLE, "");
        isRead = !journal.isEmpty()
                && target(stream).equals("socket:[" + journal.substring(journal.indexOf(':') + 1) + "]");
    }

    private static String target(Path stream) {
        try {
            return Files.readSymbolicLink(stream).toString();
        } catch (IOException e) {
            // Then nobody reads it either.
            return "";
        }
    }

    @Override
    public String convert(ILoggingEvent event) {
        return isRead ? "<" + priority(event.getLevel()) + ">" : "";
    }

    private static int priority(Level level) {
        if (level.isGreaterOrEqual(Level.ERROR)) {
            return 3;
        }
        if (level.isGreaterOrEqual(Level.WARN)) {
            return 4;
        }
        return level.isGreaterOrEqual(Level.INFO) ? 6 : 7;
    }
}
