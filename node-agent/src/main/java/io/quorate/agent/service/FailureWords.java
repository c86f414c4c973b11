package io.quorate.agent.service;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxy;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Formats the exception of an agent log line. An expected operational failure, such as a server that exits during a
 * query, is appended as a one-line reason. The stack trace is printed for bugs, and at the DEBUG and TRACE log levels.
 */
public final class FailureWords extends ThrowableProxyConverter {
    private static final Set<Level> VERBOSE_LEVELS = Set.of(Level.DEBUG, Level.TRACE);

    private final boolean isVerbose;

    /** Creates the converter that {@code logback.xml} uses. */
    public FailureWords() {
        this(System.getenv("QUORATE_AGENT_LOG_LEVEL"));
    }

    /**
     * Creates a converter for the given log level.
     *
     * @param level the log level of Quorate's own loggers
     */
    FailureWords(@Nullable String level) {
        isVerbose = VERBOSE_LEVELS.contains(Level.toLevel(level, Level.INFO));
    }

    @Override
    public String convert(ILoggingEvent event) {
        IThrowableProxy failure = event.getThrowableProxy();
        if (failure == null) {
            return "";
        }
        return isVerbose || isBug(failure)
                ? "\n" + super.convert(event).stripTrailing()
                : " reason=\"" + summary(failure) + "\"";
    }

    /**
     * Returns true if the outermost exception is unchecked. A cause that was wrapped in a checked exception was
     * expected; the JDBC driver does this for an interrupted thread, for example.
     */
    private static boolean isBug(IThrowableProxy failure) {
        @Nullable Throwable outermost = failure instanceof ThrowableProxy known ? known.getThrowable() : null;
        while (outermost instanceof ExecutionException || outermost instanceof CompletionException) {
            outermost = outermost.getCause();
        }
        return !(outermost instanceof Exception)
                || (outermost instanceof RuntimeException && !(outermost instanceof UncheckedIOException));
    }

    /**
     * Joins the messages of the exception and its causes. Duplicates are skipped, because many exceptions repeat the
     * message of their cause.
     */
    private static String summary(IThrowableProxy failure) {
        StringBuilder summary = new StringBuilder();
        for (IThrowableProxy each = failure; each != null; each = each.getCause()) {
            String next = text(each);
            if (summary.indexOf(next) < 0) {
                summary.append(summary.length() == 0 ? "" : ": ").append(next);
            }
        }
        return summary.toString().replace("\n", " ");
    }

    private static String text(IThrowableProxy failure) {
        if (failure.getMessage() == null) {
            return failure.getClassName();
        }
        return failure instanceof ThrowableProxy known && known.getThrowable() instanceof IOException cause
                ? FailureText.of(cause)
                : failure.getMessage();
    }
}
