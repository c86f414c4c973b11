package io.quorate.agent.postgres;

import java.util.List;
import java.util.stream.Stream;

/**
 * As whom PostgreSQL runs. The agent and PostgreSQL are meant to run as the same user of the operating system, and nothing needs
 * to be set; tests that run as root (which PostgreSQL refuses) start it as another user.
 *
 * @param commandPrefix what stands before every program of PostgreSQL that is started, such as {@code setpriv --reuid=postgres}
 * @param osUsers users of the operating system that may be the database's superuser over the private socket
 * @param workloadPrefix precedes the server and every program that causes load, so that they do not share the agent's protection from load
 */
public record ServerAccount(List<String> commandPrefix, List<String> osUsers, List<String> workloadPrefix) {
    public ServerAccount {
        commandPrefix = List.copyOf(commandPrefix);
        osUsers = List.copyOf(osUsers);
        workloadPrefix = List.copyOf(workloadPrefix);
    }

    /** Creates an account whose programs run with the agent's priority. */
    public ServerAccount(List<String> commandPrefix, List<String> osUsers) {
        this(commandPrefix, osUsers, List.of());
    }

    /** Returns the same account with a {@link #workloadPrefix}. */
    public ServerAccount withWorkloadPrefix(List<String> prefix) {
        return new ServerAccount(commandPrefix, osUsers, prefix);
    }

    /** Returns the whole prefix for the server and for programs that cause load. */
    public List<String> workloadCommand() {
        return Stream.concat(workloadPrefix.stream(), commandPrefix.stream()).toList();
    }

    /** PostgreSQL runs as the user that the agent runs as. */
    public static ServerAccount ofAgent() {
        return new ServerAccount(List.of(), List.of(System.getProperty("user.name")));
    }
}
