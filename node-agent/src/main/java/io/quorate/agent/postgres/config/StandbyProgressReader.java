package io.quorate.agent.postgres.config;

import io.quorate.agent.core.observation.StandbyProgress;
import io.quorate.agent.postgres.session.StandbyName;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.MoveCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads a primary's view of its standbys as a single value, so that it fits into the one query of an observation. It
 * does not use {@code sync_state}, which reflects only the configuration of the querying session.
 */
final class StandbyProgressReader {
    /**
     * Aggregates one entry per standby. Standby names with an epoch suffix contain neither spaces nor commas. The view
     * pg_stat_replication joins the same functions, but builds a row for every client first.
     */
    static final String QUERY = "SELECT string_agg(application_name || ' ' || (w.state = 'streaming')::text"
            + " || ' ' || COALESCE(flush_lsn::text, ''), ',')"
            + " FROM pg_stat_get_wal_senders() w, pg_stat_get_activity(w.pid) WHERE application_name ~* '"
            + StandbyName.PATTERN + "'";

    private StandbyProgressReader() {}

    /**
     * Parses the result of {@link #QUERY}, and leaves out the old copies of moved nodes.
     *
     * @param value the query result, or empty if there are no standbys
     */
    static List<StandbyProgress> read(Optional<String> value, MoveCounts moves) {
        List<StandbyProgress> standbys = new ArrayList<>();
        for (String row : value.map(rows -> rows.split(",", -1)).orElse(new String[0])) {
            String[] parts = row.split(" ", -1);
            Optional<Lsn> flushed = parts[2].isEmpty() ? Optional.empty() : Optional.of(Lsn.parse(parts[2]));
            StandbyName.parse(parts[0])
                    .filter(name -> name.moves() == moves.of(name.node()))
                    .map(name -> new StandbyProgress(name.node(), name.epoch(), flushed, parts[1].equals("true")))
                    .ifPresent(standbys::add);
        }
        return standbys;
    }
}
