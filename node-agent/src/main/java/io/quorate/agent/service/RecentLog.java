package io.quorate.agent.service;

import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import io.quorate.common.SecretMask;
import java.nio.charset.Charset;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.Collectors;

/**
 * Masks secrets in the agent log, and keeps the newest entries in memory for a support bundle. The agent's user usually cannot read the journal, and a
 * file would let a stalled disk block every thread that logs.
 */
public final class RecentLog extends PatternLayoutEncoder {
    private static final int MAX_BYTES = 256 << 10;
    private static final Deque<byte[]> ENTRIES = new ArrayDeque<>();
    private static int size;

    @Override
    public byte[] encode(ILoggingEvent event) {
        byte[] entry = SecretMask.text(getLayout().doLayout(event)).getBytes(Charset.defaultCharset());
        add(entry);
        return entry;
    }

    static synchronized void add(byte[] entry) {
        if (entry.length > MAX_BYTES / 2) {
            return;
        }
        ENTRIES.addLast(entry);
        size += entry.length;
        while (size > MAX_BYTES) {
            size -= ENTRIES.removeFirst().length;
        }
    }

    /** Returns the entries, oldest first. They may contain secrets. */
    public static synchronized String text() {
        return ENTRIES.stream()
                .map(entry -> new String(entry, Charset.defaultCharset()))
                .collect(Collectors.joining());
    }
}
