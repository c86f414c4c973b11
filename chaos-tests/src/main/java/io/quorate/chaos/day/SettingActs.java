package io.quorate.chaos.day;

import static io.quorate.chaos.day.Place.EVERY_SERVER;
import static io.quorate.chaos.day.Place.PRIMARY;
import static io.quorate.chaos.day.Place.STANDBY;

import io.quorate.common.ProblemCode;
import java.util.List;

/** The DBA actions that change PostgreSQL settings without using {@code clusterctl settings}. */
final class SettingActs {
    private static final String RELOAD = "; sql 'SELECT pg_reload_conf()'";
    private static final String OWN = "\"$STATE/postgresql.user.conf\"";
    private static final String OWN_HBA = "\"$STATE/pg_hba.user.conf\"";

    private SettingActs() {}

    static List<Act> all() {
        return List.of(
                owned(PRIMARY, "fsync", "off", "on"),
                owned(STANDBY, "fsync", "off", "on"),
                owned(PRIMARY, "full_page_writes", "off", "on"),
                Act.at(
                                PRIMARY,
                                "ALTER SYSTEM empties synchronous_standby_names",
                                alter("synchronous_standby_names", ""))
                        .rightAgainWhen("current_setting('synchronous_standby_names') <> ''")
                        .tells(ProblemCode.SETTING_REVERTED, "synchronous_standby_names"),
                Act.at(
                                STANDBY,
                                "ALTER SYSTEM points a standby at an unknown host",
                                alter("primary_conninfo", "host=192.0.2.1 user=nobody"))
                        .rightAgainWhen("current_setting('primary_conninfo') NOT LIKE '%192.0.2.1%'")
                        .tells(ProblemCode.SETTING_REVERTED, "primary_conninfo"),
                free(PRIMARY, "log_destination", "csvlog"),
                free(PRIMARY, "lc_messages", "POSIX"),
                free(STANDBY, "max_standby_streaming_delay", "-1"),
                free(STANDBY, "logging_collector", "on").tells("logging_collector"),
                free(PRIMARY, "max_connections", "150").tells("max_connections"),
                free(STANDBY, "shared_preload_libraries", "no_such_tracker").tells("no_such_tracker"),
                appended(EVERY_SERVER, "a comment in Latin-1", OWN, "# B\\374ro"),
                appended(EVERY_SERVER, "a comment in Latin-1", OWN_HBA, "# B\\374ro"),
                included(OWN, "include_if_exists = day.conf", "work_mem = 5MB"),
                appended(PRIMARY, "an invalid line", OWN, "work_mem = plenty").tells("work_mem"),
                appended(STANDBY, "a syntax error", OWN, "= = =").tells("postgresql.user.conf"),
                appended(EVERY_SERVER, "an invalid line", OWN_HBA, "host everything")
                        .tells("pg_hba.user.conf")
                        .shutsClientsOut());
    }

    private static String alter(String name, String value) {
        return "sql \"ALTER SYSTEM SET " + name + " = '" + value + "'\"" + RELOAD;
    }

    /**
     * Returns an action that changes a parameter that Quorate manages. The agents revert the change and report that.
     */
    private static Act owned(Place place, String name, String value, String before) {
        return Act.at(place, "ALTER SYSTEM sets " + name + " " + value + " on " + place, alter(name, value))
                .rightAgainWhen("current_setting('" + name + "') = '" + before + "'")
                .tells(ProblemCode.SETTING_REVERTED, name);
    }

    /** Returns an action that changes a parameter that the DBA is free to set. */
    private static Act free(Place place, String name, String value) {
        return Act.at(place, "ALTER SYSTEM sets " + name + " " + value + " on " + place, alter(name, value))
                .ended("sql 'ALTER SYSTEM RESET " + name + "'" + RELOAD);
    }

    private static Act appended(Place place, String what, String file, String line) {
        return Act.at(
                        place,
                        name(file) + " of " + place + " gets " + what,
                        "cp -p " + file + " /tmp/before && printf '" + line + "\\n' >>" + file + RELOAD)
                .ended("[ ! -e /tmp/before ] || { cat /tmp/before >" + file + " && rm /tmp/before; }" + RELOAD);
    }

    private static Act included(String file, String line, String content) {
        return Act.at(
                        EVERY_SERVER,
                        name(file) + " of every server includes another",
                        "echo '" + content + "' >\"$STATE/day.conf\" && echo '" + line + "' >>" + file + RELOAD)
                .ended("sed -i '/^include_if_exists = day.conf$/d' " + file + "; rm -f \"$STATE/day.conf\"" + RELOAD);
    }

    private static String name(String file) {
        return file.replace("\"", "").replace("$STATE/", "");
    }
}
