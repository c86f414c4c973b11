package io.quorate.agent.postgres.fitness;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Holds what the latest session has shown about each locale. That is a property of the host, so it applies to all databases. */
final class HostLocales {

    private final Set<String> missing = new HashSet<>();
    private final Map<SortLocale, String> versions = new HashMap<>();

    void recordMissing(SortLocale locale) {
        missing.add(locale.requirement());
    }

    void recordPresent(SortLocale locale) {
        missing.remove(locale.requirement());
    }

    void recordVersion(SortLocale locale, String version) {
        versions.put(locale, version);
    }

    boolean isMissing(SortLocale locale) {
        return missing.contains(locale.requirement());
    }

    /** Returns the version of the sort order, or empty if it is unknown or cannot change. */
    Optional<String> version(SortLocale locale) {
        return locale.isC() || isMissing(locale) ? Optional.empty() : Optional.ofNullable(versions.get(locale));
    }

    boolean isStale(SortLocale locale, Optional<String> recorded) {
        return recorded.isPresent()
                && version(locale).isPresent()
                && !version(locale).equals(recorded);
    }
}
