package io.quorate.chaos.day;

import static io.quorate.chaos.day.Place.DATABASE;
import static io.quorate.chaos.day.Place.PRIMARY;
import static io.quorate.chaos.day.Place.STANDBY;

import io.quorate.common.ProblemCode;
import java.util.List;

/** The DBA actions that put extra load on a server, or block it. */
final class LoadActs {
    private static final String LEAVE = "leave";
    private static final String TABLE =
            "CREATE TABLE day AS SELECT id, md5(id::text) AS text FROM generate_series(1, 300000) id";
    private static final String DROP = "sql 'DROP TABLE IF EXISTS day, day_again' app";

    private LoadActs() {}

    static List<Act> all() {
        return List.of(
                Act.at(PRIMARY, "idle superusers take all connections of the primary", "idle 130 postgres; sleep 3")
                        .ended(LEAVE)
                        .tells("max_connections"),
                Act.at(PRIMARY, "idle clients take all connections of the primary", "idle 100 app; sleep 3")
                        .ended(LEAVE),
                Act.at(STANDBY, "idle superusers take all connections of a standby", "idle 130 postgres; sleep 3")
                        .ended(LEAVE)
                        .tells("max_connections"),
                Act.at(DATABASE, "a table is locked", "during 'BEGIN; LOCK TABLE account; SELECT pg_sleep(80)'")
                        .ended(LEAVE),
                Act.at(
                                DATABASE,
                                "a transaction takes long",
                                "during 'BEGIN; CREATE TABLE never (id int); SELECT pg_sleep(80)'")
                        .ended(LEAVE),
                Act.at(DATABASE, "an index is made", "sql '" + TABLE + "' app && sql 'CREATE INDEX ON day (text)' app")
                        .ended(DROP),
                Act.at(
                                DATABASE,
                                "a table is rewritten",
                                "sql '" + TABLE + "' app && sql 'DELETE FROM day WHERE id % 2 = 0' app"
                                        + " && sql 'VACUUM FULL day' app")
                        .ended(DROP),
                Act.at(
                                DATABASE,
                                "much is copied",
                                "sql '" + TABLE + "' app && sql 'CREATE TABLE day_again (LIKE day)' app"
                                        + " && sql 'COPY day TO STDOUT' app | psql -X -q -h \"$(socket)\" -U postgres -d app"
                                        + " -c 'COPY day_again FROM STDIN'")
                        .ended(DROP));
    }

    static List<Act> onStandbys() {
        return List.of(
                Act.at(
                                STANDBY,
                                "a long query runs on a standby",
                                "during 'SELECT count(*), pg_sleep(80) FROM account'")
                        .ended(LEAVE),
                Act.at(
                                STANDBY,
                                "a session on a standby cannot be interrupted",
                                "rm -f /tmp/pipe; mkfifo /tmp/pipe && during \"SELECT pg_read_file('/tmp/pipe')\"")
                        .ended("[ ! -p /tmp/pipe ] || timeout 1 sh -c 'echo >/tmp/pipe'; rm -f /tmp/pipe; leave"),
                Act.at(STANDBY, "the replay of a standby is paused", "sql 'SELECT pg_wal_replay_pause()'")
                        .ended("is 'NOT pg_is_in_recovery()' || sql 'SELECT pg_wal_replay_resume()'")
                        .tells(ProblemCode.REPLAY_PAUSED));
    }
}
