package io.quorate.agent.postgres.config;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.transport.HostName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Writes the file that adds the public sockets and further addresses to a server's configuration. Whatever is
 * unavailable is omitted and reported, so that it never prevents a start. The file also records the requested settings
 * and the problems in comments, because the server outlives the agent.
 */
public final class Listeners {
    private static final String TOPIC = "listeners";
    private static final String REQUESTED = "#requested ";
    private static final String OMITTED = "#omitted ";

    /** The permissions that the agent needs on the private socket, to which the same mode applies. */
    private static final int OWNER_PERMISSIONS = 0700;

    private final ServerContext context;

    public Listeners(ServerContext context) {
        this.context = context;
    }

    /** Writes the file for a start. No process of the server may exist. */
    public void prepareStart(Deadline deadline) throws IOException, InterruptedException {
        var _ = write(false, false, deadline);
    }

    /** Removes all TCP addresses from the file that {@link #prepareStart} has written. */
    public void omitTcp() throws IOException {
        synchronized (context.live()) {
            context.writer()
                    .write(context.files().listeners(), read() + ConfigText.setting(ListenerSettings.ADDRESSES, ""));
        }
    }

    /**
     * Brings the file of a running server up to date, so that PostgreSQL reports a pending restart if the settings have
     * changed. Returns true if a reload is needed.
     */
    public boolean reconcile(Deadline deadline) throws IOException, InterruptedException {
        String text = read();
        if (text.startsWith(header(requested()))) {
            report(text);
            return false;
        }
        return write(true, false, deadline);
    }

    /**
     * Omits the public sockets if one of them made the start fail although it had passed the checks, for example
     * because another server took it in the meantime. Returns true if another attempt is worthwhile.
     *
     * @param failure the end of the server log, in English
     */
    public boolean omitSocketsAfter(String failure, Deadline deadline) throws IOException, InterruptedException {
        String lock = context.files().socket(context.settings().port()).getFileName() + ".lock\"";
        return (failure.contains(lock) || failure.contains("could not create any Unix-domain sockets"))
                && ConfigText.namesIn(read()).contains(ListenerSettings.DIRECTORIES)
                && write(false, true, deadline);
    }

    private ListenerSettings requested() throws IOException {
        return ListenerSettings.in(
                context.shared().current(), context.settings().localClients());
    }

    private String header(ListenerSettings requested) {
        ServerConfig settings = context.settings();
        return "# Written by Quorate. Changes are overwritten.\n" + REQUESTED
                + List.of(settings.host(), settings.port(), settings.localClients(), requested) + "\n";
    }

    private boolean write(boolean isServerRunning, boolean haveSocketsFailed, Deadline deadline)
            throws IOException, InterruptedException {
        ListenerSettings requested = requested();
        List<String> problems = new ArrayList<>();
        StringBuilder text = new StringBuilder(header(requested));
        text.append(addresses(requested, isServerRunning, problems));
        if (haveSocketsFailed) {
            problems.add("PostgreSQL has no socket for other users: it could not create the socket or its lock file;"
                    + " the server log has the cause");
        } else {
            text.append(sockets(requested, isServerRunning, problems, deadline));
        }
        problems.forEach(problem ->
                text.append(OMITTED).append(problem.replaceAll("\\s+", " ")).append('\n'));
        report(text.toString());
        // An operation and a periodic check may run concurrently.
        synchronized (context.live()) {
            return context.writer().writeChanged(context.files().listeners(), text.toString());
        }
    }

    private String addresses(ListenerSettings requested, boolean isServerRunning, List<String> problems) {
        ServerConfig settings = context.settings();
        // A further address would take the port from the other nodes on this host.
        List<String> wanted = settings.localClients().isPortShared()
                ? List.of()
                : elements(ListenerSettings.ADDRESSES, requested.addresses(), problems);
        List<String> selected = new ListenAddresses(settings.host(), settings.port(), isServerRunning, problems)
                .select(wanted).stream()
                        .flatMap(host -> HostName.usable(host).stream())
                        .toList();
        return selected.equals(List.of(settings.host()))
                ? ""
                : ConfigText.setting(ListenerSettings.ADDRESSES, ListenerSettings.join(selected));
    }

    private String sockets(
            ListenerSettings requested, boolean isServerRunning, List<String> problems, Deadline deadline)
            throws IOException, InterruptedException {
        Optional<String> invalid = ListenerSettings.refusal(ListenerSettings.PERMISSIONS, requested.permissions());
        if (invalid.isPresent()) {
            problems.add(invalid.get());
            return "";
        }
        String list = requested.directories().isPresent()
                ? requested.directories().get()
                : defaultDirectories(problems, deadline);
        List<String> selected = new PublicSockets(context, isServerRunning, problems)
                .select(elements(ListenerSettings.DIRECTORIES, list, problems), requested.group());
        if (selected.isEmpty()) {
            return "";
        }
        // The private socket comes first, because postmaster.pid names the first directory.
        List<String> all = Stream.concat(
                        Stream.of(context.files().socketDirectory().toString()), selected.stream())
                .toList();
        int mode = Integer.decode(requested.permissions().strip()) | OWNER_PERMISSIONS;
        return ConfigText.setting(ListenerSettings.DIRECTORIES, ListenerSettings.join(all))
                + ConfigText.setting(ListenerSettings.GROUP, requested.group())
                + ConfigText.setting(ListenerSettings.PERMISSIONS, String.format(Locale.ROOT, "%04o", mode));
    }

    /** Returns the directories that the distribution has compiled into PostgreSQL, where its clients look too. */
    private String defaultDirectories(List<String> problems, Deadline deadline) throws InterruptedException {
        try {
            return context.programs().configured(Path.of("/dev/null"), ListenerSettings.DIRECTORIES, deadline);
        } catch (OperationFailed e) {
            problems.add("could not determine the default socket directory: " + e.getMessage());
            return "";
        }
    }

    private static List<String> elements(String name, String list, List<String> problems) {
        ListenerSettings.refusal(name, list).ifPresent(problems::add);
        return ListenerSettings.split(list).orElse(List.of());
    }

    private String read() throws IOException {
        Path file = context.files().listeners();
        return Files.exists(file) ? new String(SmallFiles.readAllBytes(file), StandardCharsets.UTF_8) : "";
    }

    /** Reports the omissions. They are only notes if nodes share a port, because only one of them can have a socket. */
    private void report(String text) {
        List<String> omitted = text.lines()
                .filter(line -> line.startsWith(OMITTED))
                .map(line -> line.substring(OMITTED.length()))
                .toList();
        if (context.settings().localClients().isPortShared()) {
            context.problems().note(TOPIC, ProblemCode.LISTENER_UNAVAILABLE, omitted);
        } else {
            context.problems().report(TOPIC, ProblemCode.LISTENER_UNAVAILABLE, omitted);
        }
    }
}
