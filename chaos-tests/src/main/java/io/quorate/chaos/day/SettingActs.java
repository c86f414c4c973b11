package io.quorate.chaos.day;

import static io.quorate.chaos.day.ActTarget.EVERY_SERVER;
import static io.quorate.chaos.day.ActTarget.PRIMARY;
import static io.quorate.chaos.day.ActTarget.STANDBY;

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
                managed(PRIMARY, "fsync", "off", "on"),
                managed(STANDBY, "fsync", "off", "on"),
                managed(PRIMARY, "full_page_writes", "off", "on"),
                Act.at(
                                PRIMARY,
                                "ALTER SYSTEM empties synchronous_standby_names",
                                alter("synchronous_standby_names", ""))
                        .repairedWhen("current_setting('synchronous_standby_names') <> ''")
                        .expectingProblems(ProblemCode.SETTING_REVERTED, "synchronous_standby_names"),
                Act.at(
                                STANDBY,
                                "ALTER SYSTEM points a standby at an unknown host",
                                alter("primary_conninfo", "host=192.0.2.1 user=nobody"))
                        .repairedWhen("current_setting('primary_conninfo') NOT LIKE '%192.0.2.1%'")
                        .expectingProblems(ProblemCode.SETTING_REVERTED, "primary_conninfo"),
                unmanaged(PRIMARY, "log_destination", "csvlog"),
                unmanaged(PRIMARY, "lc_messages", "POSIX"),
                unmanaged(STANDBY, "max_standby_streaming_delay", "-1"),
                unmanaged(STANDBY, "logging_collector", "on").expectingProblems("logging_collector"),
                unmanaged(PRIMARY, "max_connections", "150").expectingProblems("max_connections"),
                unmanaged(STANDBY, "shared_preload_libraries", "no_such_tracker")
                        .expectingProblems("no_such_tracker"),
                appended(EVERY_SERVER, "a comment in Latin-1", OWN, "# B\\374ro"),
                appended(EVERY_SERVER, "a comment in Latin-1", OWN_HBA, "# B\\374ro"),
                included(OWN, "include_if_exists = day.conf", "work_mem = 5MB"),
                appended(PRIMARY, "an invalid line", OWN, "work_mem = plenty").expectingProblems("work_mem"),
                appended(STANDBY, "a syntax error", OWN, "= = =").expectingProblems("postgresql.user.conf"),
                appended(EVERY_SERVER, "an invalid line", OWN_HBA, "host everything")
                        .expectingProblems("pg_hba.user.conf")
                        .rejectsClients());
    }

    private static String alter(String name, String value) {
        return "sql \"ALTER SYSTEM SET " + name + " = '" + value + "'\"" + RELOAD;
    }

    /**
     * Returns an action that changes a parameter that Quorate manages. The agents revert the change and report that.
     */
    private static Act managed(ActTarget place, String name, String value, String before) {
        return Act.at(place, "ALTER SYSTEM sets " + name + " " + value + " on " + place, alter(name, value))
                .repairedWhen("current_setting('" + name + "') = '" + before + "'")
                .expectingProblems(ProblemCode.SETTING_REVERTED, name);
    }

    /** Returns an action that changes a parameter that the DBA is free to set. */
    private static Act unmanaged(ActTarget place, String name, String value) {
        return Act.at(place, "ALTER SYSTEM sets " + name + " " + value + " on " + place, alter(name, value))
                .revertedBy("sql 'ALTER SYSTEM RESET " + name + "'" + RELOAD);
    }

    private static Act appended(ActTarget place, String what, String file, String line) {
        return Act.at(
                        place,
                        name(file) + " of " + place + " gets " + what,
                        "cp -p " + file + " /tmp/before && printf '" + line + "\\n' >>" + file + RELOAD)
                .revertedBy("[ ! -e /tmp/before ] || { cat /tmp/before >" + file + " && rm /tmp/before; }" + RELOAD);
    }

    private static Act included(String file, String line, String content) {
        return Act.at(
                        EVERY_SERVER,
                        name(file) + " of every server includes another",
                        "echo '" + content + "' >\"$STATE/day.conf\" && echo '" + line + "' >>" + file + RELOAD)
                .revertedBy(
                        "sed -i '/^include_if_exists = day.conf$/d' " + file + "; rm -f \"$STATE/day.conf\"" + RELOAD);
    }

    private static String name(String file) {
        return file.replace("\"", "").replace("$STATE/", "");
    }
}
