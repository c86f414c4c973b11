package io.quorate.agent.config;

import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.common.CloneOptions;
import io.quorate.common.Durations;
import io.quorate.common.Quantities;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Placement;
import io.quorate.consensus.model.SitePolicy;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Defines how the text of a setting is parsed into a value.
 *
 * @param unit the type of the value, as shown in the example configuration file
 * @param expected describes the accepted values, for error messages
 * @param reader parses the text, and throws IllegalArgumentException or ArithmeticException if it is invalid
 */
record Format<T>(Class<T> type, String unit, String expected, Function<String, T> reader) {
    private static final Map<String, Long> BYTES =
            Map.of("kB", 1L << 10, "MB", 1L << 20, "GB", 1L << 30, "TB", 1L << 40);
    private static final Pattern SIZE_TEXT = Pattern.compile("([0-9]{1,9}) ?(kB|MB|GB|TB)");
    private static final Pattern ROLE_TEXT = Pattern.compile("[a-z_][a-z0-9_]{0,62}");

    static final Format<String> NAME = new Format<>(String.class, "name", NodeId.RULE, text -> new NodeId(text).name());
    static final Format<NodeId> NODE = new Format<>(NodeId.class, "name", NodeId.RULE, NodeId::new);
    static final Format<String> SITE = new Format<>(
            String.class,
            "name",
            Placement.SITE_RULE,
            text -> Placement.DEFAULT.withSite(text).site());
    static final Format<SitePolicy.SynchronousSite> SYNCHRONOUS_SITE = choice(
            "prefer_remote, require_remote or any",
            SitePolicy.SynchronousSite.class,
            Map.of(
                    "prefer_remote",
                    SitePolicy.SynchronousSite.PREFER_REMOTE,
                    "require_remote",
                    SitePolicy.SynchronousSite.REQUIRE_REMOTE,
                    "any",
                    SitePolicy.SynchronousSite.ANY));
    static final Format<Address> ADDRESS = new Format<>(Address.class, "host:port", Address.RULE, Address::parse);
    static final Format<String> ADDRESSES = new Format<>(
            String.class,
            "host:port, separated by commas",
            "addresses separated by commas, such as db1:5432,db2:5432",
            text -> String.join(",", ConnectionString.hostList(text)));
    static final Format<String> STANZA = new Format<>(
            String.class,
            "name",
            "letters, digits, '.', '-' and '_'",
            text -> BackupPlan.of(Map.of("backup.stanza", text)).orElseThrow().stanza());
    static final Format<Long> RATE = new Format<>(
            Long.class, "size per second (MB, GB), or off", CloneOptions.RATE_RULE, CloneOptions::bytesPerSecond);
    static final Format<Long> SEGMENT_SIZE = new Format<>(
            Long.class, "size (MB, GB)", "a power of two from 1MB to 1GB, such as 64MB", Format::segmentSize);
    static final Format<Path> PATH =
            new Format<>(Path.class, "absolute path", "an absolute path, such as /var/lib/quorate", Format::path);
    static final Format<String> LOG = new Format<>(
            String.class,
            "absolute path, or journal",
            "journal or the absolute path of a file, such as /var/log/postgresql/postgresql-demo.log",
            text -> text.equals(ServerLogConfig.JOURNAL) ? text : path(text).toString());
    static final Format<Boolean> SWITCH = choice(
            "true or false",
            Boolean.class,
            Map.of("true", true, "True", true, "TRUE", true, "false", false, "False", false, "FALSE", false));
    static final Format<MemberKind> KIND =
            choice("data or witness", MemberKind.class, Map.of("data", MemberKind.DATA, "witness", MemberKind.WITNESS));
    static final Format<Durability> DURABILITY = choice(
            "quorum, strict or async",
            Durability.class,
            Map.of("quorum", Durability.QUORUM, "strict", Durability.STRICT, "async", Durability.ASYNC));
    static final Format<CrashPolicy.Action> CRASH_ACTION = choice(
            "auto, restart or failover",
            CrashPolicy.Action.class,
            Map.of(
                    "auto",
                    CrashPolicy.Action.AUTO,
                    "restart",
                    CrashPolicy.Action.RESTART,
                    "failover",
                    CrashPolicy.Action.FAILOVER));
    static final Format<String> TRANSPORT = choice("plaintext", String.class, Map.of("plaintext", "plaintext"));

    /** A PostgreSQL identifier that does not need quoting. */
    static final Format<String> IDENTIFIER = new Format<>(
            String.class,
            "name",
            "a lower-case letter or _, followed by lower-case letters, digits or _, at most 63 characters in total and not starting with pg_",
            Format::identifier);

    static final Format<String> SLOT_NAMES = new Format<>(
            String.class,
            "names separated by commas",
            "replication slot names separated by commas, each of 1 to 63 lower-case letters, digits or _",
            SlotLists::normalize);

    /**
     * Parses the text.
     *
     * @throws IllegalArgumentException or ArithmeticException if the text does not match {@link #expected}
     */
    T read(String text) {
        return reader.apply(text);
    }

    static Format<Duration> duration(Duration min, Duration max) {
        String range = Quantities.of(min) + " to " + Quantities.of(max);
        return new Format<>(
                Duration.class,
                "duration (ms, s, min, h)",
                "a duration from " + range + ", such as 500ms, 6s or 2min",
                text -> within(Durations.parse(text).orElseThrow(() -> new IllegalArgumentException(text)), min, max));
    }

    /** Returns the format for a size in bytes with the given minimum. */
    static Format<Long> size(long min) {
        return new Format<>(
                Long.class,
                "size (kB, MB, GB, TB)",
                "a size of at least " + Quantities.ofBytes(min) + ", such as 512kB, 16MB or 1GB",
                text -> within(bytes(text), min, Long.MAX_VALUE));
    }

    static Format<Integer> integer(int min, int max) {
        return new Format<>(
                Integer.class,
                "whole number, " + min + " to " + max,
                "an integer from " + min + " to " + max,
                text -> within(Integer.parseInt(text), min, max));
    }

    private static <T> Format<T> choice(String expected, Class<T> type, Map<String, T> values) {
        return new Format<>(type, expected, expected, text -> {
            T value = values.get(text);
            if (value == null) {
                throw new IllegalArgumentException(text);
            }
            return value;
        });
    }

    /** Returns the format for the name of a locale or an encoding. {@link InitdbChecks} checks that it exists. */
    static Format<String> nameLike(String example) {
        return new Format<>(String.class, "name", "a name such as " + example, text -> {
            if (!text.matches("[A-Za-z][A-Za-z0-9_.@-]{0,62}")) {
                throw new IllegalArgumentException(text);
            }
            return text;
        });
    }

    private static long segmentSize(String text) {
        long size = within(bytes(text), 1L << 20, 1L << 30);
        if (Long.bitCount(size) != 1) {
            throw new IllegalArgumentException(text);
        }
        return size;
    }

    private static long bytes(String text) {
        Matcher matcher = SIZE_TEXT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(text);
        }
        long factor = BYTES.getOrDefault(matcher.group(2), 0L);
        return Math.multiplyExact(Long.parseLong(matcher.group(1)), factor);
    }

    private static <C extends Comparable<C>> C within(C value, C min, C max) {
        if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
            throw new IllegalArgumentException(value.toString());
        }
        return value;
    }

    private static Path path(String text) {
        try {
            Path path = Path.of(text);
            if (!path.isAbsolute()) {
                throw new IllegalArgumentException(text);
            }
            return path.normalize();
        } catch (InvalidPathException e) {
            throw new IllegalArgumentException(text, e);
        }
    }

    private static String identifier(String text) {
        if (!ROLE_TEXT.matcher(text).matches() || text.startsWith("pg_")) {
            throw new IllegalArgumentException(text);
        }
        return text;
    }
}
