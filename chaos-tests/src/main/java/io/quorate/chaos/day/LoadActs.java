package io.quorate.chaos.day;

import static io.quorate.chaos.day.ActTarget.DATABASE;
import static io.quorate.chaos.day.ActTarget.PRIMARY;
import static io.quorate.chaos.day.ActTarget.STANDBY;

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
                        .revertedBy(LEAVE)
                        .expectingProblems("max_connections"),
                Act.at(PRIMARY, "idle clients take all connections of the primary", "idle 100 app; sleep 3")
                        .revertedBy(LEAVE),
                Act.at(STANDBY, "idle superusers take all connections of a standby", "idle 130 postgres; sleep 3")
                        .revertedBy(LEAVE)
                        .expectingProblems("max_connections"),
                Act.at(DATABASE, "a table is locked", "during 'BEGIN; LOCK TABLE account; SELECT pg_sleep(80)'")
                        .revertedBy(LEAVE),
                Act.at(
                                DATABASE,
                                "a transaction takes long",
                                "during 'BEGIN; CREATE TABLE never (id int); SELECT pg_sleep(80)'")
                        .revertedBy(LEAVE),
                Act.at(DATABASE, "an index is made", "sql '" + TABLE + "' app && sql 'CREATE INDEX ON day (text)' app")
                        .revertedBy(DROP),
                Act.at(
                                DATABASE,
                                "a table is rewritten",
                                "sql '" + TABLE + "' app && sql 'DELETE FROM day WHERE id % 2 = 0' app"
                                        + " && sql 'VACUUM FULL day' app")
                        .revertedBy(DROP),
                Act.at(
                                DATABASE,
                                "much is copied",
                                "sql '" + TABLE + "' app && sql 'CREATE TABLE day_again (LIKE day)' app"
                                        + " && sql 'COPY day TO STDOUT' app | psql -X -q -h \"$(socket)\" -U postgres -d app"
                                        + " -c 'COPY day_again FROM STDIN'")
                        .revertedBy(DROP));
    }

    static List<Act> onStandbys() {
        return List.of(
                Act.at(STANDBY, "a long query runs on a standby", "during 'SELECT count(*), pg_sleep(80) FROM account'")
                        .revertedBy(LEAVE),
                Act.at(
                                STANDBY,
                                "a session on a standby cannot be interrupted",
                                "rm -f /tmp/pipe; mkfifo /tmp/pipe && during \"SELECT pg_read_file('/tmp/pipe')\"")
                        .revertedBy("[ ! -p /tmp/pipe ] || timeout 1 sh -c 'echo >/tmp/pipe'; rm -f /tmp/pipe; leave"),
                Act.at(STANDBY, "the replay of a standby is paused", "sql 'SELECT pg_wal_replay_pause()'")
                        .revertedBy("is 'NOT pg_is_in_recovery()' || sql 'SELECT pg_wal_replay_resume()'")
                        .expectingProblems(ProblemCode.REPLAY_PAUSED));
    }
}
