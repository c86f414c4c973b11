package io.quorate.agent.feature.upgrade;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rejoin.CloneLayout;
import io.quorate.agent.postgres.rejoin.CollectorLog;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Creates an empty database system of another major version for pg_upgrade to fill. It has the same encoding, checksum
 * setting and WAL segment size as the current one.
 */
final class EmptySystem {
    private static final int FIRST_WITH_PROVIDERS = 15;
    private static final int FIRST_WITH_CHECKSUMS = 18;
    private static final String TEMPLATE = "SELECT pg_encoding_to_char(encoding), datcollate, datctype"
            + " FROM pg_database WHERE datname = 'template0'";

    private final ServerContext context;
    private final int majorVersion;

    EmptySystem(ServerContext context, int majorVersion) {
        this.context = context;
        this.majorVersion = majorVersion;
    }

    void create(ServerSession present, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Path directory = context.files().upgrading();
        CloneLayout layout = CloneLayout.of(context, List.of());
        layout.createDirectories(context.writer());
        context.writer().makeDirectory(directory);
        List<Optional<String>> template = present.row(TEMPLATE);
        List<String> arguments = new ArrayList<>(List.of(
                "--pgdata=" + directory,
                "--username=" + context.settings().superuser(),
                "--encoding=" + template.get(0).orElseThrow(),
                // The locales for messages and formats come from the configuration, which is carried over.
                "--locale=C",
                "--lc-collate=" + template.get(1).orElseThrow(),
                "--lc-ctype=" + template.get(2).orElseThrow(),
                "--wal-segsize=" + (WalSegments.segmentSize(present) >> 20),
                // pg_upgrade's servers read another file. This one remains if the current data has no pg_hba.conf, as
                // on Debian, and a new node may then take its rules from it.
                "--auth-local=peer",
                "--auth-host=reject"));
        if (majorVersion >= FIRST_WITH_PROVIDERS) {
            // A different locale provider is carried over with each database.
            arguments.add("--locale-provider=libc");
        }
        if (present.text("SHOW data_checksums").equals("on")) {
            arguments.add("--data-checksums");
        } else if (majorVersion >= FIRST_WITH_CHECKSUMS) {
            arguments.add("--no-data-checksums");
        }
        if (Files.getPosixFilePermissions(context.files().data()).contains(PosixFilePermission.GROUP_READ)) {
            arguments.add("--allow-group-access");
        }
        layout.wal().ifPresent(wal -> arguments.add("--waldir=" + wal));
        var _ = context.programs().forMajorVersion(majorVersion, deadline).output("initdb", arguments, deadline);
        // If the current data has no postgresql.conf, as on Debian, a new node takes its settings from this one.
        new CollectorLog(context).disableAfterInitdb(directory);
    }
}
