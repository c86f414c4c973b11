package io.quorate.common;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An operator's choices for building a standby. The constructor throws an {@link IllegalArgumentException} with a
 * message for the operator if they are invalid.
 *
 * @param from {@link #BACKUP} or the name of a node; empty to let the agent choose
 * @param maxRate a size per second such as {@code 50MB}, or {@code off}; empty for the agent's setting
 * @param isInPlace whether a delta restore overwrites the existing data
 * @param discardsOldData whether the existing data is deleted before the copy
 */
public record CloneOptions(String from, String maxRate, boolean isInPlace, boolean discardsOldData) {
    public static final String BACKUP = "backup";
    public static final String RATE_RULE = "a size per second from 1MB to 1GB, such as 50MB, or off";

    /** The highest limit that pg_basebackup accepts. */
    private static final long MAX_RATE = 1L << 30;

    private static final Pattern RATE = Pattern.compile("([1-9][0-9]{0,3})([MG])B");

    public static final CloneOptions DEFAULT = new CloneOptions("", "", false);

    public CloneOptions {
        if (!from.matches("([a-z][a-z0-9-]{0,29})?")) {
            throw new IllegalArgumentException(
                    "invalid value \"" + from + "\" for --from: expected backup or the name of a data node");
        }
        if (!maxRate.isEmpty()) {
            var _ = bytesPerSecond(maxRate);
        }
        if (isInPlace && !from.isEmpty() && !from.equals(BACKUP)) {
            throw new IllegalArgumentException("invalid value \"" + from
                    + "\" for --from: expected backup, because --delta (--in-place) restores a backup");
        }
        if (isInPlace && discardsOldData) {
            throw new IllegalArgumentException("--delta (--in-place) and --discard-old-data cannot be combined");
        }
        from = isInPlace ? BACKUP : from;
    }

    public CloneOptions(String from, String maxRate, boolean isInPlace) {
        this(from, maxRate, isInPlace, false);
    }

    /** Parses a rate limit, and returns 0 for {@code off}. */
    public static long bytesPerSecond(String text) {
        Matcher rate = RATE.matcher(text);
        long bytes =
                rate.matches() ? Long.parseLong(rate.group(1)) << (rate.group(2).equals("G") ? 30 : 20) : 0;
        if (bytes > MAX_RATE || (bytes == 0 && !text.equals("off"))) {
            throw new IllegalArgumentException("invalid value \"" + text + "\" for --max-rate: expected " + RATE_RULE);
        }
        return bytes;
    }

    public boolean isFromBackup() {
        return from.equals(BACKUP);
    }

    /** Returns the name of the source if it is a node. */
    public Optional<String> node() {
        return from.isEmpty() || isFromBackup() ? Optional.empty() : Optional.of(from);
    }

    /** Returns the options as they are typed, each with a leading space. No value needs quoting. */
    public String arguments() {
        return (from.isEmpty() ? "" : " --from " + from)
                + (maxRate.isEmpty() ? "" : " --max-rate " + maxRate)
                + (isInPlace ? " --in-place" : "")
                + (discardsOldData ? " --discard-old-data" : "");
    }
}
