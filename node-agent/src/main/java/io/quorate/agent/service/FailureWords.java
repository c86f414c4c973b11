package io.quorate.agent.service;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxy;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Ends a line of the log with what went wrong: in words where that can happen in operation, such as a server that ends while somebody asks it; with
 * the stack where it is a bug, and for whoever has the agent say more.
 */
public final class FailureWords extends ThrowableProxyConverter {
    private static final Set<Level> MORE = Set.of(Level.DEBUG, Level.TRACE);

    private final boolean isMoreWanted;

    /** For {@code logback.xml}. */
    public FailureWords() {
        this(System.getenv("QUORATE_AGENT_LOG_LEVEL"));
    }

    /** @param level of Quorate's own lines */
    FailureWords(@Nullable String level) {
        isMoreWanted = MORE.contains(Level.toLevel(level, Level.INFO));
    }

    @Override
    public String convert(ILoggingEvent event) {
        IThrowableProxy failure = event.getThrowableProxy();
        if (failure == null) {
            return "";
        }
        return isMoreWanted || isBug(failure)
                ? "\n" + super.convert(event).stripTrailing()
                : " reason=\"" + words(failure) + "\"";
    }

    /** Whoever made a checked exception of a cause knew it: the driver does so with an interrupted thread. */
    private static boolean isBug(IThrowableProxy failure) {
        @Nullable Throwable outermost = failure instanceof ThrowableProxy known ? known.getThrowable() : null;
        while (outermost instanceof ExecutionException || outermost instanceof CompletionException) {
            outermost = outermost.getCause();
        }
        return !(outermost instanceof Exception)
                || (outermost instanceof RuntimeException && !(outermost instanceof UncheckedIOException));
    }

    /** Many repeat what their cause says. */
    private static String words(IThrowableProxy failure) {
        StringBuilder words = new StringBuilder();
        for (IThrowableProxy each = failure; each != null; each = each.getCause()) {
            String next = each.getMessage() == null ? each.getClassName() : each.getMessage();
            if (words.indexOf(next) < 0) {
                words.append(words.length() == 0 ? "" : ": ").append(next);
            }
        }
        return words.toString().replace("\n", " ");
    }
}
