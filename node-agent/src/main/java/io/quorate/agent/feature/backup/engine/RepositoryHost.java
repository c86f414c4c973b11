package io.quorate.agent.feature.backup.engine;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A pgBackRest repository host ({@code repo1-host}). The commands {@code backup} and {@code expire} run only there.
 * Over SSH the agent starts them with the same connection options as pgBackRest. pgBackRest's TLS server accepts no
 * commands.
 *
 * @param ssh the command that connects to the host; empty for TLS
 * @param program the pgBackRest command on the host, as shell text
 * @param options the options that select the configuration files on the host
 */
record RepositoryHost(String name, List<String> ssh, String program, List<String> options) {
    RepositoryHost {
        ssh = List.copyOf(ssh);
        options = List.copyOf(options);
    }

    /** Reads the options of pgBackRest on this node. */
    @FunctionalInterface
    interface Configuration {
        /** Returns the value of an option, or empty if it has its default. */
        Optional<String> option(String name) throws IOException, InterruptedException;
    }

    /** Returns the configured repository host, or empty if this node accesses the repository directly. */
    static Optional<RepositoryHost> of(Configuration configuration) throws IOException, InterruptedException {
        Optional<String> name = configuration.option("repo-host");
        if (name.isEmpty()) {
            return Optional.empty();
        }
        if (configuration.option("repo-host-type").equals(Optional.of("tls"))) {
            return Optional.of(new RepositoryHost(name.get(), List.of(), PgBackRest.PROGRAM, List.of()));
        }
        List<String> ssh =
                new ArrayList<>(List.of(configuration.option("cmd-ssh").orElse("ssh")));
        ssh.addAll(List.of("-o", "LogLevel=error", "-o", "Compression=no", "-o", "PasswordAuthentication=no"));
        configuration.option("repo-host-port").ifPresent(port -> ssh.addAll(List.of("-p", port)));
        ssh.add(configuration.option("repo-host-user").orElse("pgbackrest") + "@" + name.get());
        List<String> options = new ArrayList<>();
        for (String option : List.of("config", "config-path", "config-include-path")) {
            configuration.option("repo-host-" + option).ifPresent(path -> options.add("--" + option + "=" + path));
        }
        String program = configuration.option("repo-host-cmd").orElse(PgBackRest.PROGRAM);
        return Optional.of(new RepositoryHost(name.get(), ssh, program, options));
    }

    boolean acceptsCommands() {
        return !ssh.isEmpty();
    }

    /** Returns the local command that runs pgBackRest with these arguments on the host. */
    List<String> command(List<String> arguments) {
        List<String> remote = new ArrayList<>(options);
        remote.addAll(arguments);
        List<String> all = new ArrayList<>(ssh);
        all.add(program + " " + remote.stream().map(RepositoryHost::quoted).collect(Collectors.joining(" ")));
        return all;
    }

    /**
     * Quotes an argument only if necessary, because the forced command that pgBackRest recommends for
     * {@code authorized_keys} does not remove quotes.
     */
    private static String quoted(String argument) {
        return argument.matches("[A-Za-z0-9_./=:@,-]+") ? argument : "'" + argument.replace("'", "'\\''") + "'";
    }
}
