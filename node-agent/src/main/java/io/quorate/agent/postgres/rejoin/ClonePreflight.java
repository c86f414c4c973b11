package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.NotBegun;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Whether a clone can be made, asked while the data that it is to replace are still in use. */
final class ClonePreflight {
    private static final Logger LOG = LoggerFactory.getLogger(ClonePreflight.class);
    private static final Duration CONNECT = Duration.ofSeconds(5);
    /** Some million files. Whoever has asked for the clone waits for it. */
    private static final Duration COUNTING = Duration.ofSeconds(20);

    /** Of pg_basebackup: one for the files, one for the WAL that is written meanwhile. */
    private static final int CONNECTIONS = 2;

    /** As many segments come with the copy at least. */
    private static final int SEGMENTS = 2;

    private static final String PLACES = "SELECT place FROM pg_tablespace, pg_tablespace_location(oid) AS place"
            + " WHERE place LIKE '/%' ORDER BY 1";

    private final ServerContext on;
    private final Upstream upstream;
    private final Optional<Long> system;
    private final Deadline deadline;

    /** @param system the database system that the copy has to be of; empty while that is not known */
    ClonePreflight(ServerContext on, Upstream upstream, Optional<Long> system, Deadline deadline) {
        this.on = on;
        this.upstream = upstream;
        this.system = system;
        this.deadline = deadline;
    }

    /** @throws NotBegun saying what is missing; nothing has been changed then */
    CloneLayout run() throws OperationFailed {
        try {
            new DirectoryPlaces(on).requireRenamable();
            boolean isReceiving = isReceiving();
            new ManagedFiles(on).writePassFile();
            RejoinSource source = new RejoinSource(on, upstream, deadline);
            // That of this node's own receiver is free when the server has been stopped.
            source.requireReady(CONNECTIONS - (isReceiving ? 1 : 0));
            if (DataDirectoryLook.state(on.files(), on.rejoin()) == DataDirectory.PRESENT) {
                source.requireNoOtherSystem(system);
            }
            List<String> places = source.ask(session -> session.rows(PLACES).stream()
                    .map(row -> row.get(0).orElseThrow())
                    .toList());
            CloneLayout layout = CloneLayout.of(on.files(), on.settings().node().name(), places);
            new IncompleteClone(on).remove();
            requireRoom(layout);
            return layout;
        } catch (NotBegun e) {
            throw e;
        } catch (OperationFailed | IOException e) {
            throw new NotBegun(String.valueOf(e.getMessage()));
        }
    }

    /**
     * A server that accepts writes is nobody's to replace. In an unfinished directory nobody is asked: a server that an agent was just
     * starting when it was lost may never come as far as to answer.
     */
    private boolean isReceiving() throws NotBegun {
        if (on.processes().all().isEmpty() || on.rejoin().isUnderWay()) {
            return false;
        }
        try (ServerSession session = on.sessions().open(deadline.atMost(CONNECT))) {
            SessionLook look = SessionLook.of(session);
            if (!look.isInRecovery()) {
                throw new NotBegun("a server that accepts writes runs in the data directory: it is left as it is");
            }
            return look.receiver().isConnected();
        } catch (SQLException e) {
            // Whoever stops it asks again.
            return false;
        }
    }

    private void requireRoom(CloneLayout layout) throws IOException, NotBegun {
        Map<String, Long> sizes;
        long wal;
        Deadline counting = deadline.atMost(COUNTING);
        try (ServerSession session =
                on.sessions().openUpstream(upstream, on.secrets().replicationPassword(), counting)) {
            sizes = SourceSize.of(session);
            wal = SEGMENTS * WalSegments.bytes(session);
        } catch (SQLException | OperationFailed e) {
            // The copy itself will tell, and leaves the old data as they are.
            LOG.atInfo()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("upstream", upstream.node())
                    .log("how much room a clone needs is not known: {}", e.getMessage());
            return;
        }
        CloneRoom room = new CloneRoom();
        room.add(on.files().cloning(), sizes.getOrDefault(SourceSize.MAIN, 0L));
        room.add(layout.wal().orElse(on.files().cloning().resolve(ServerFiles.WAL)), wal);
        for (Map.Entry<String, Path> tablespace : layout.tablespaces().entrySet()) {
            room.add(tablespace.getValue(), sizes.getOrDefault(tablespace.getKey(), 0L));
        }
        room.add(on.settings().reserved());
        Optional<String> shortage = room.shortage();
        if (shortage.isPresent()) {
            throw new NotBegun("there is no room for a copy beside the present data: " + shortage.get());
        }
    }
}
