package io.quorate.agent.api.http;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The query string of a health check request. If a parameter is given twice, the first value applies, as in Patroni.
 */
final class Query {
    private static final Pattern SIZE = Pattern.compile("([0-9]+) ?([kMGT]?)B?");
    private static final String UNITS = "kMGT";

    private final Map<Parameter, String> values = new EnumMap<>(Parameter.class);
    private final boolean asksForTags;

    /**
     * Parses the query parameters.
     *
     * @param parameters parameters for which {@link #problem} returned no error
     */
    Query(Map<String, List<String>> parameters) {
        for (Parameter parameter : Parameter.values()) {
            if (parameters.containsKey(parameter.key)) {
                values.put(parameter, parameters.get(parameter.key).get(0));
            }
        }
        asksForTags = parameters.keySet().stream().anyMatch(Query::isTag);
    }

    /**
     * Returns an error message if a known parameter has an invalid value, because a mistyped limit must not be ignored.
     * Unknown parameters are ignored, as in Patroni, because some checks add one to bypass caches.
     */
    static Optional<String> problem(Map<String, List<String>> parameters) {
        for (Map.Entry<String, List<String>> given : parameters.entrySet()) {
            String value = given.getValue().get(0);
            Optional<Parameter> known = Arrays.stream(Parameter.values())
                    .filter(parameter -> parameter.key.equals(given.getKey()))
                    .findFirst();
            if (known.filter(parameter -> !parameter.allows(value)).isPresent()) {
                return Optional.of("invalid value \"" + value + "\" for parameter " + given.getKey() + ": expected "
                        + known.get().allowed);
            }
        }
        return Optional.empty();
    }

    /** Returns the maximum lag in bytes, or empty if any lag is acceptable. */
    Optional<Long> maxLag() {
        return Optional.ofNullable(values.get(Parameter.LAG)).map(Query::bytes);
    }

    /** Returns the lag in bytes above which a standby is drained. */
    Optional<Long> drainLag() {
        return Optional.ofNullable(values.get(Parameter.DRAIN)).map(Query::bytes);
    }

    boolean excludesDelayed() {
        return values.containsKey(Parameter.DELAYED);
    }

    boolean wantsStreaming() {
        return values.containsKey(Parameter.REPLICATION_STATE);
    }

    boolean countsReceived() {
        return "write".equals(values.get(Parameter.MODE));
    }

    boolean asksForTags() {
        return asksForTags;
    }

    /** Parses a size. A value that overflows a long becomes {@code Long.MAX_VALUE}, which exceeds any lag. */
    private static long bytes(String text) {
        Matcher parts = SIZE.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException(text);
        }
        long number = Long.parseLong(parts.group(1));
        int power = parts.group(2).isEmpty() ? 0 : UNITS.indexOf(parts.group(2)) + 1;
        long factor = 1L << (10 * power);
        return number > Long.MAX_VALUE / factor ? Long.MAX_VALUE : number * factor;
    }

    private static boolean isTag(String key) {
        return key.startsWith(Parameter.TAG_PREFIX);
    }
}
