package io.quorate.agent.postgres.config;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.HbaText.Sockets;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Combines the cluster-wide pg_hba.conf rules, this node's own rules and its socket settings. */
public final class ClientRules {
    private static final Logger LOG = LoggerFactory.getLogger(ClientRules.class);

    private final ServerConfig settings;
    private final ServerFiles files;
    private final UserFiles userFiles;

    public ClientRules(ServerConfig settings, ServerFiles files, UserFiles userFiles) {
        this.settings = settings;
        this.files = files;
        this.userFiles = userFiles;
    }

    /**
     * The content of pg_hba.conf, as raw text.
     *
     * @param loginRole the role with which these rules are certain to admit the agent and its programs
     */
    record Generated(String text, String loginRole) {}

    Generated closed() {
        return new Generated(HbaText.closed(settings.superuser()), settings.superuser());
    }

    /**
     * Returns the rules that accept clients.
     *
     * @param isSuperuserReserved true if the user's {@code local} rules must not apply to the superuser
     */
    Generated open(boolean isSuperuserReserved) throws IOException, OperationFailed {
        Parts parts = parts(isSuperuserReserved);
        return new Generated(
                HbaText.open(settings.superuser(), parts.sockets, parts.shared, parts.own),
                parts.sockets == Sockets.PUBLIC_WITH_SUPERUSER ? ServerSessions.AGENT_ROLE : settings.superuser());
    }

    /** Returns the rules with which a copy of the data accepts the same clients without Quorate. */
    String standalone() throws IOException, OperationFailed {
        Parts parts = parts(false);
        // The files that the rules refer to are not copied with the data.
        String own = HbaLines.selfContained(parts.own).isPresent()
                ? parts.own
                : HbaLines.of(settings.userHba()).stream()
                        .map(line -> line.text() + "\n")
                        .collect(Collectors.joining());
        return HbaText.standalone(settings.superuser(), parts.sockets, parts.shared, own);
    }

    private record Parts(Sockets sockets, String shared, String own) {}

    private Parts parts(boolean isSuperuserReserved) throws IOException, OperationFailed {
        String superuser = settings.superuser();
        String shared = read(files.clusterHbaRules());
        String own = userFiles.hbaLines();
        boolean isPublic = hasPublicSocket();
        List<HbaLines.Line> ownLines = isPublic ? lines(settings.userHba()) : List.of();
        boolean isOwnUsed = HbaText.areUserLinesUsed(shared, own, !new LocalRules(ownLines).isEmpty());
        Sockets sockets = Sockets.PRIVATE;
        if (isPublic) {
            List<HbaLines.Line> all = new ArrayList<>(lines(files.clusterHbaRules()));
            all.addAll(isOwnUsed ? ownLines : List.of());
            sockets =
                    !isSuperuserReserved && new LocalRules(all).overrideSuperuser(superuser, HbaText.areAdopted(shared))
                            ? Sockets.PUBLIC_WITH_SUPERUSER
                            : Sockets.PUBLIC;
        }
        return new Parts(sockets, shared, isOwnUsed ? own : "");
    }

    /**
     * Returns a message for each {@code trust} rule in this node's file that has no effect now and would take effect
     * with the proposed settings. Such a rule may be a forgotten remnant of an adopted server.
     */
    public List<String> dormantTrustRules(PostgresSettings proposed) throws IOException {
        if (hasPublicSocket() || !hasPublicSocket(proposed)) {
            return List.of();
        }
        List<HbaLines.Line> own;
        try {
            own = HbaLines.of(settings.userHba());
        } catch (IOException e) {
            return List.of("could not check " + settings.userHba() + " for local rules with trust, which would now"
                    + " take effect: " + FailureText.of(e) + "; correct that file first");
        }
        return new LocalRules(own)
                .trusting().stream()
                        .map(rule ->
                                "the rule '" + rule + "' in " + settings.userHba() + " has had no effect, and would"
                                        + " now admit every user of the host without a password; remove it, and add it again"
                                        + " after this change if you want it")
                        .toList();
    }

    /** Returns a message if there are cluster-wide {@code local} rules, but no socket to which they could apply. */
    public List<String> rulesWithoutSocket(PostgresSettings clusterWide) {
        return !hasPublicSocket(clusterWide) && clusterWide.hbaLines().stream().anyMatch(HbaLines::isLocalRule)
                ? List.of("the cluster-wide local rules have no effect, because only the agent's private socket exists;"
                        + " run 'clusterctl settings set unix_socket_directories=/var/run/postgresql'")
                : List.of();
    }

    private boolean hasPublicSocket() throws IOException {
        return ListenerSettings.in(RawText.readable(read(files.settings())), settings.localClients())
                .hasPublicSocket();
    }

    private boolean hasPublicSocket(PostgresSettings clusterWide) {
        return ListenerSettings.of(clusterWide.parameters(), settings.localClients())
                .hasPublicSocket();
    }

    /** Returns no lines if an included file is unreadable. PostgreSQL then reports the error with its location. */
    private static List<HbaLines.Line> lines(Path file) {
        try {
            return HbaLines.of(file);
        } catch (IOException e) {
            LOG.atDebug().setCause(e).log("could not examine the local rules in {}", file);
            return List.of();
        }
    }

    private static String read(Path file) throws IOException {
        return Files.exists(file) ? RawText.read(file) : "";
    }
}
