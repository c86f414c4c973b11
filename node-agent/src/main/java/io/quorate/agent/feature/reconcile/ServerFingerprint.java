package io.quorate.agent.feature.reconcile;

import io.quorate.agent.postgres.config.ServedTls;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;

/** Reads values that change when the server is reconfigured outside Quorate, without a login or a program. */
record ServerFingerprint(ServerContext context) {
    private static final String QUERY = "SELECT concat(pg_conf_load_time(), ' ', sum(xmin::text::bigint))"
            + " FROM (SELECT xmin FROM pg_authid UNION ALL SELECT xmin FROM pg_database"
            + " UNION ALL SELECT xmin FROM pg_db_role_setting UNION ALL SELECT xmin FROM pg_subscription) versions";

    List<?> read(Deadline deadline) {
        List<?> files = changeTimes(
                context.files().config(),
                context.files().data().resolve(ServerFiles.AUTO_CONFIG),
                context.settings().userConfig(),
                context.settings().userHba(),
                context.settings().secrets().resolve("replication.password"));
        try (ServerSession session = context.sessions().openQuickly(deadline)) {
            return List.of(files, programs(), read(session));
        } catch (SQLException noSession) {
            // The observer reports this, and the repair keeps its short period while it has no session.
            return files;
        }
    }

    private Object read(ServerSession session) {
        try {
            return new ServedTls(context).state() + session.text(QUERY);
        } catch (IOException | SQLException unknown) {
            // Anything may have changed. This value equals no other, so the repair runs and reports the cause.
            return unknown;
        }
    }

    /** Covers the files with which a package update can break the start of PostgreSQL's programs. */
    List<?> programs() {
        return changeTimes(
                Path.of(context.programs().binary("postgres")),
                Path.of(context.programs().binary("pg_ctl")),
                Path.of("/etc/ld.so.cache"),
                Path.of(System.getProperty("java.home"), "lib", "jspawnhelper"));
    }

    private static List<?> changeTimes(Path... files) {
        return Stream.of(files).map(ServerFingerprint::changeTime).toList();
    }

    private static Object changeTime(Path file) {
        try {
            return Files.getAttribute(file, "unix:ctime");
        } catch (IOException unreadable) {
            return unreadable.getClass();
        }
    }
}
