package io.quorate.agent.postgres.config;

import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.postgres.format.WalPage;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The state of the server, as returned by a single query.
 *
 * @param primaryPosition the end of the flushed WAL; empty in recovery
 * @param insertedLsn the end of the inserted WAL, whether flushed or not; empty in recovery
 * @param recordEnd the same position without a page header that follows the last record
 * @param receivedLsn the last received LSN; misleading on its own, because after a restart without an upstream it is
 *     the start of a segment
 * @param list the value of synchronous_standby_names
 * @param standbys the result of {@link StandbyProgressReader#QUERY}, on a primary
 * @param isLocalReplayFinished true if the startup process is waiting for WAL that has not arrived yet
 * @param isReplayDelayed true if replay is waiting because of {@code recovery_min_apply_delay}
 * @param replayDelay the value of that parameter; empty if there is no delay, and on a primary
 */
public record SessionObservation(
        String version,
        boolean isInRecovery,
        Optional<WalPosition> primaryPosition,
        Optional<Lsn> insertedLsn,
        Optional<Lsn> recordEnd,
        Optional<Lsn> receivedLsn,
        Optional<Lsn> replayLsn,
        ReceiverState receiver,
        boolean isLocalReplayFinished,
        boolean isReplayDelayed,
        Optional<String> replayDelay,
        boolean isReplayPaused,
        boolean admitsClients,
        Epoch epoch,
        String list,
        Optional<String> standbys) {
    /**
     * Represents an upstream that Quorate did not configure. Its name is unknown, but it must not be mistaken for
     * having no upstream.
     */
    private static final NodeId UNNAMED = new NodeId("unknown");

    /**
     * The wait events in which the startup process waits to retry fetching WAL, or for the WAL receiver. Both mean that
     * all local WAL has been replayed.
     */
    private static final Set<String> WAL_WAIT_EVENTS = Set.of("RecoveryRetrieveRetryInterval", "RecoveryWalStream");

    private static final String DELAYED = "RecoveryApplyDelay";

    /** The SQLSTATE raised when a server that is not in recovery is asked whether replay is paused. */
    private static final String OBJECT_NOT_IN_PREREQUISITE_STATE = "55000";

    private static final int TIMELINE_DIGITS = 8;

    /**
     * A WAL receiver has the status {@code streaming} even before the primary has accepted its request. It therefore counts
     * only once it has written WAL, or has run for a second: an idle primary sends nothing at a segment boundary.
     */
    private static final String IS_STREAMING = "SELECT w.status = 'streaming' AND (w.written_lsn > '0/0'"
            + " OR (SELECT abs(extract(epoch FROM clock_timestamp() - a.backend_start)) > 1"
            + " FROM pg_stat_get_activity(w.pid) a)) FROM pg_stat_wal_receiver w";

    /** Lists the processes without a database. The view pg_stat_activity would build a row for every client. */
    private static final String AUXILIARY = "SELECT a.backend_type, a.wait_event FROM pg_stat_get_backend_idset() id,"
            + " pg_stat_get_activity(pg_stat_get_backend_pid(id)) a WHERE pg_stat_get_backend_dbid(id) = 0";

    private static final String QUERY = "WITH auxiliary AS (" + AUXILIARY + ") SELECT r.yes,"
            + " CASE WHEN NOT r.yes THEN pg_current_wal_flush_lsn()::text END,"
            + " CASE WHEN NOT r.yes THEN pg_walfile_name(pg_current_wal_insert_lsn()) END,"
            + " CASE WHEN r.yes THEN pg_last_wal_receive_lsn()::text END,"
            + " CASE WHEN r.yes THEN pg_last_wal_replay_lsn()::text END,"
            + " CASE WHEN r.yes THEN pg_is_wal_replay_paused() ELSE false END,"
            + " CASE WHEN r.yes THEN (SELECT wait_event FROM auxiliary WHERE backend_type = 'startup') END,"
            + " r.yes AND EXISTS (SELECT FROM auxiliary WHERE backend_type = 'walreceiver'),"
            + " COALESCE((" + IS_STREAMING + "), false),"
            + " current_setting('primary_conninfo'),"
            + " current_setting('" + UpstreamConfig.UPSTREAM_SETTING + "', true),"
            + " COALESCE(current_setting('" + HbaText.ADMISSION_SETTING + "', true), '') = 'on',"
            + " current_setting('" + EpochSetting.NAME + "', true),"
            + " current_setting('synchronous_standby_names'),"
            + " CASE WHEN NOT r.yes THEN (" + StandbyProgressReader.QUERY + ") END,"
            + " CASE WHEN NOT r.yes THEN pg_current_wal_insert_lsn()::text END,"
            + " CASE WHEN r.yes THEN NULLIF(current_setting('recovery_min_apply_delay'), '0') END,"
            + " split_part(current_setting('server_version'), ' ', 1),"
            + " current_setting('wal_block_size'), pg_size_bytes(current_setting('wal_segment_size'))::text"
            + " FROM (SELECT pg_is_in_recovery() AS yes) r";

    /**
     * Queries the server's state. The query fails if the server leaves recovery between two of its functions. That can
     * happen only once, so one retry is enough.
     */
    public static SessionObservation of(ServerSession session) throws SQLException {
        try {
            return read(session.row(QUERY));
        } catch (SQLException e) {
            if (!OBJECT_NOT_IN_PREREQUISITE_STATE.equals(e.getSQLState())) {
                throw e;
            }
            return read(session.row(QUERY));
        }
    }

    private static SessionObservation read(List<Optional<String>> row) {
        boolean isInRecovery = isTrue(row.get(0));
        Epoch epoch = EpochSetting.of(row.get(12));
        String list = row.get(13).orElse("");
        return new SessionObservation(
                row.get(17).orElse(""),
                isInRecovery,
                position(row.get(2), row.get(1)),
                row.get(15).map(Lsn::parse),
                row.get(15)
                        .map(inserted -> recordEnd(
                                Lsn.parse(inserted),
                                Long.parseLong(row.get(18).orElseThrow()),
                                Long.parseLong(row.get(19).orElseThrow()))),
                row.get(3).map(Lsn::parse),
                row.get(4).map(Lsn::parse),
                isInRecovery ? receiver(row) : ReceiverState.STOPPED,
                isInRecovery && row.get(6).filter(WAL_WAIT_EVENTS::contains).isPresent(),
                isInRecovery && row.get(6).filter(DELAYED::equals).isPresent(),
                row.get(16),
                isTrue(row.get(5)),
                isTrue(row.get(11)),
                epoch,
                list,
                row.get(14));
    }

    /** The insert position is where the next record begins, which is after the header if the last one has filled its page. */
    private static Lsn recordEnd(Lsn inserted, long pageBytes, long segmentBytes) {
        long offset = Long.remainderUnsigned(inserted.value(), pageBytes);
        boolean isFirstPage = Long.remainderUnsigned(inserted.value(), segmentBytes) < pageBytes;
        return offset == (isFirstPage ? WalPage.LONG_HEADER : WalPage.SHORT_HEADER)
                ? new Lsn(inserted.value() - offset)
                : inserted;
    }

    /** Returns the state of the standbys, whose names depend on how often they have moved. */
    public Replication replication(MoveCounts moves) {
        return isInRecovery
                ? Replication.NONE
                : new Replication(
                        SyncList.parse(list, epoch, moves),
                        StandbyProgressReader.read(standbys, moves),
                        moves,
                        recordEnd);
    }

    /**
     * Combines the LSN with the timeline of the current WAL file name, which is the only source of a primary's timeline
     * immediately after a promotion.
     */
    private static Optional<WalPosition> position(Optional<String> walFile, Optional<String> lsn) {
        if (walFile.isEmpty() || lsn.isEmpty()) {
            return Optional.empty();
        }
        long timeline = Long.parseLong(walFile.get().substring(0, TIMELINE_DIGITS), 16);
        return Optional.of(new WalPosition(new Timeline(timeline), Lsn.parse(lsn.get())));
    }

    private static ReceiverState receiver(List<Optional<String>> row) {
        boolean isConnected = isTrue(row.get(7));
        boolean hasConninfo = row.get(9).filter(text -> !text.isBlank()).isPresent();
        Optional<NodeId> named = row.get(10).filter(NodeId::isValid).map(NodeId::new);
        return new ReceiverState(
                hasConninfo ? Optional.of(named.orElse(UNNAMED)) : Optional.empty(),
                isConnected,
                isConnected && isTrue(row.get(8)),
                row.get(9).filter(UpstreamConfig::requiresTls).isPresent());
    }

    private static boolean isTrue(Optional<String> value) {
        return value.filter("t"::equals).isPresent();
    }
}
