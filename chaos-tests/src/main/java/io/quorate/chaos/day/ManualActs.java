package io.quorate.chaos.day;

import static io.quorate.chaos.day.ActTarget.DATABASE;
import static io.quorate.chaos.day.ActTarget.PRIMARY;
import static io.quorate.chaos.day.ActTarget.STANDBY;

import java.util.List;

/** The DBA actions that start, stop or manipulate servers manually, bypassing their agents. */
final class ManualActs {
    private ManualActs() {}

    static List<Act> all() {
        return List.of(
                Act.at(PRIMARY, "pg_ctl restarts the primary", "by_hand -m fast -l /tmp/by-hand.log restart; true"),
                Act.at(PRIMARY, "pg_ctl stops the primary", "by_hand -m fast stop"),
                Act.at(PRIMARY, "pg_ctl stops the primary in immediate mode", "by_hand -m immediate stop"),
                Act.at(STANDBY, "pg_ctl restarts a standby", "by_hand -m fast -l /tmp/by-hand.log restart; true"),
                Act.at(STANDBY, "pg_ctl stops a standby", "by_hand -m fast stop"),
                Act.at(STANDBY, "pg_ctl promotes a standby", "by_hand promote; true"),
                Act.at(
                        DATABASE,
                        "every walsender is terminated",
                        "sql 'SELECT count(pg_terminate_backend(pid)) FROM pg_stat_replication'"),
                Act.at(
                        DATABASE,
                        "every client session is terminated",
                        "sql \"SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity"
                                + " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()\""),
                Act.at(
                        DATABASE,
                        "a standby's replication slot is dropped",
                        "sql \"DO 'DECLARE slot record; BEGIN SELECT * INTO slot FROM pg_replication_slots"
                                + " WHERE slot_type = ''physical'' ORDER BY slot_name LIMIT 1;"
                                + " PERFORM pg_terminate_backend(slot.active_pid);"
                                // The standby reacquires the slot within milliseconds, so retry in a loop.
                                + " FOR try IN 1..100000 LOOP BEGIN"
                                + " PERFORM pg_drop_replication_slot(slot.slot_name); RETURN;"
                                + " EXCEPTION WHEN object_in_use THEN NULL; END; END LOOP;"
                                + " RAISE ''it is in use all the time''; END'\""),
                Act.at(DATABASE, "a checkpoint is asked for", "sql CHECKPOINT"),
                Act.at(
                        DATABASE,
                        "WAL segments are switched",
                        "for each in 1 2 3; do sql 'SELECT pg_switch_wal()'; sql 'SELECT txid_current()'; done"));
    }
}
