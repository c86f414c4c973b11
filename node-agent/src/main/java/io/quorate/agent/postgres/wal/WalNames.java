package io.quorate.agent.postgres.wal;

import io.quorate.agent.os.InputLimit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.AbstractSet;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A set of names in {@code pg_wal}, in the archiver's order: history files first, then oldest first. A segment takes
 * about one byte, because an outage of the archive can leave hundreds of thousands. Not thread-safe while it changes.
 */
public final class WalNames extends AbstractSet<String> {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();
    private static final Pattern SEGMENT = Pattern.compile(WalSegments.NAME);

    /** The segments within 4 GB of WAL differ only in the last three digits. */
    private static final int PREFIX_DIGITS = 21;

    private static final int LAST_DIGITS = 3;

    private final NavigableMap<String, Group> groups = new TreeMap<>();
    private int size;
    private int otherFiles;

    private record Group(String prefix, BitSet segments, Set<String> others) {
        Stream<String> names() {
            Stream<String> names = segments.stream().mapToObj(last -> prefix + HEX.toHexDigits(last, LAST_DIGITS));
            return others.isEmpty()
                    ? names
                    : Stream.concat(names, others.stream()).sorted();
        }
    }

    public static boolean isSegment(String name) {
        return SEGMENT.matcher(name).matches();
    }

    /** Adds a name that comes from outside, and fails if the set has become too large. */
    void addListed(String name, Path directory) throws IOException {
        add(name);
        InputLimit.WAL_GROUPS.require((long) groups.size() + otherFiles, directory);
    }

    @Override
    public boolean add(String name) {
        Group group = groups.computeIfAbsent(prefix(name), prefix -> new Group(prefix, new BitSet(), new TreeSet<>()));
        boolean isNew;
        if (isSegment(name)) {
            isNew = !group.segments.get(lastDigits(name));
            group.segments.set(lastDigits(name));
        } else {
            isNew = group.others.add(name);
            otherFiles += isNew ? 1 : 0;
        }
        size += isNew ? 1 : 0;
        return isNew;
    }

    @Override
    public boolean contains(@Nullable Object element) {
        if (!(element instanceof String name)) {
            return false;
        }
        Group group = groups.get(prefix(name));
        return group != null && (isSegment(name) ? group.segments.get(lastDigits(name)) : group.others.contains(name));
    }

    /** Returns a new set with the names that satisfy the condition. */
    public WalNames filter(Predicate<String> condition) {
        return stream().filter(condition).collect(Collectors.toCollection(WalNames::new));
    }

    /** Iterates over the names in reverse order. */
    public Iterable<String> newestFirst() {
        return () -> groups.descendingMap().values().stream()
                .flatMap(group -> group.names().sorted(Comparator.reverseOrder()))
                .iterator();
    }

    @Override
    public Stream<String> stream() {
        return groups.values().stream().flatMap(Group::names);
    }

    @Override
    public Iterator<String> iterator() {
        return stream().iterator();
    }

    @Override
    public int size() {
        return size;
    }

    private static String prefix(String name) {
        return name.endsWith(TimelineHistory.SUFFIX) ? "" : name.substring(0, Math.min(name.length(), PREFIX_DIGITS));
    }

    private static int lastDigits(String segment) {
        return HexFormat.fromHexDigits(segment, PREFIX_DIGITS, segment.length());
    }
}
