package io.quorate.agent.postgres.fitness;

import java.util.List;
import java.util.Optional;

/** What one database needs from the host. */
record Needs(List<NeededFile> files, List<Collation> collations) {

    static final Needs NONE = new Needs(List.of(), List.of());

    /**
     * A collation in use.
     *
     * @param version the version that PostgreSQL has recorded, if any
     * @param refresh the statement that records the current version
     */
    record Collation(SortLocale locale, Optional<String> version, String refresh) {}
}
