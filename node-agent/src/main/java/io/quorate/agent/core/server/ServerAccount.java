package io.quorate.agent.core.server;

import java.util.List;
import java.util.stream.Stream;

/**
 * The operating system account under which PostgreSQL runs. Normally this is the agent's own user, and nothing needs to
 * be set. Tests that run as root, which PostgreSQL refuses, start it as another user.
 *
 * @param commandPrefix the prefix for every PostgreSQL program that is started, such as
 *     {@code setpriv --reuid=postgres}
 * @param osUsers the operating system users that may connect as the database superuser over the private socket
 * @param workloadPrefix precedes the server and every program that causes load, so that they do not share the agent's
 *     protection from load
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

    /** Returns a copy with the given {@link #workloadPrefix}. */
    public ServerAccount withWorkloadPrefix(List<String> prefix) {
        return new ServerAccount(commandPrefix, osUsers, prefix);
    }

    /** Returns the whole prefix for the server and for programs that cause load. */
    public List<String> workloadCommand() {
        return Stream.concat(workloadPrefix.stream(), commandPrefix.stream()).toList();
    }

    /** Returns the account that runs PostgreSQL as the agent's own user. */
    public static ServerAccount ofAgent() {
        return new ServerAccount(List.of(), List.of(System.getProperty("user.name")));
    }
}
