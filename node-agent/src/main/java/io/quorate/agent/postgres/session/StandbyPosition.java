package io.quorate.agent.postgres.session;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Determines where a standby's WAL ends. In recovery, IDENTIFY_SYSTEM returns the timeline being replayed, and the
 * greater of the received and replayed positions if both are on that timeline. Unlike any SQL function, it still does
 * so after the WAL receiver has been stopped (pg_stat_wal_receiver is then empty, and pg_control lags behind).
 */
public final class StandbyPosition {
    private StandbyPosition() {}

    public static WalPosition of(ServerSession replicationSession) throws SQLException {
        List<Optional<String>> row = replicationSession.row("IDENTIFY_SYSTEM");
        String timeline = row.get(1).orElseThrow(() -> new SQLException("IDENTIFY_SYSTEM returned no timeline"));
        String lsn = row.get(2).orElseThrow(() -> new SQLException("IDENTIFY_SYSTEM returned no WAL position"));
        return new WalPosition(new Timeline(Long.parseLong(timeline)), Lsn.parse(lsn));
    }
}
