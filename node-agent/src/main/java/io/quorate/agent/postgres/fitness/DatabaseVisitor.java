package io.quorate.agent.postgres.fitness;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.health.LoginCheck;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens one short session in a database. */
final class DatabaseVisitor {

    private static final Logger LOG = LoggerFactory.getLogger(DatabaseVisitor.class);

    /** The network timeout. The login may take half of it. */
    private static final Duration LIMIT = Duration.ofSeconds(4);

    private final ServerContext context;
    private final HostLocales locales;
    private final LoginCheck logins;

    /**
     * The result of a visit. Both parts are empty if only a login was wanted, and it succeeded.
     *
     * @param isFault whether the failure shows a fault of the database or of its locale
     */
    record Result(Optional<Needs> needs, Optional<SessionFailure> failure, boolean isFault) {}

    DatabaseVisitor(ServerContext context, HostLocales locales, LoginCheck logins) {
        this.context = context;
        this.locales = locales;
        this.logins = logins;
    }

    Result visit(Database database, boolean readsCatalogs, Installation installation, ServerNeeds server)
            throws IOException, InterruptedException {
        try (ServerSession session = open(database.name())) {
            database.locales().forEach(locales::recordPresent);
            Optional<Needs> needs = readsCatalogs
                    ? Optional.of(new NeedsReader(session, installation, locales).read(database, server.rolePath()))
                    : Optional.empty();
            return new Result(needs, Optional.empty(), false);
        } catch (SQLException e) {
            SessionFailure failure = SessionFailure.of(e);
            LOG.atDebug().log("could not check database \"{}\": {}", database.name(), failure.text());
            return new Result(Optional.empty(), Optional.of(failure), isFault(failure, database));
        }
    }

    /**
     * Returns the locale whose absence has caused the failure of the agent's usual login. A host that lacks the locale of initdb accepts
     * no session in which the databases could be listed.
     */
    Optional<SortLocale> missingLocale(SQLException usualLogin) {
        if (!SessionFailure.mayBeForLocale(usualLogin)) {
            return Optional.empty();
        }
        try {
            open(UpstreamConfig.DATABASE).close();
            return Optional.empty();
        } catch (SQLException e) {
            return SessionFailure.of(e).missingLocale();
        }
    }

    private ServerSession open(String database) throws SQLException {
        try {
            ServerSession session = context.sessions().openBriefly(database, Deadline.in(LIMIT));
            logins.succeeded();
            return session;
        } catch (SQLException e) {
            logins.failed(e);
            throw e;
        }
    }

    private boolean isFault(SessionFailure failure, Database database) {
        boolean lacksDirectory = failure.isForMissingDatabase()
                && Files.notExists(context.files().data().resolve(database.directory()));
        return lacksDirectory || failure.isForLocale() || failure.isForFile();
    }
}
