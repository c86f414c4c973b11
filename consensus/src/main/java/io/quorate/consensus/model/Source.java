package io.quorate.consensus.model;

import java.util.List;

/**
 * The PostgreSQL servers that a standby cluster follows. Roles are replicated, so the nodes log in there as they do among
 * themselves, and the Raft log needs no password.
 *
 * @param hosts the addresses, each as {@code host:port}
 * @param stanza the source's pgBackRest stanza, which is only read; empty if there is none
 * @param repository the directory with that stanza; empty if pgBackRest's configuration file names the repository
 */
public record Source(List<String> hosts, boolean requiresTls, String stanza, String repository, SourceLogin login) {
    public Source(List<String> hosts, boolean requiresTls, String stanza, String repository) {
        this(hosts, requiresTls, stanza, repository, SourceLogin.UNSPECIFIED);
    }

    /** Stands for the source wherever the upstream of a standby is named. */
    public static final NodeId NODE = new NodeId("source-cluster");

    public static final Source NONE = new Source(List.of(), false, "", "");

    public Source {
        hosts = hosts.stream().distinct().sorted().toList();
        requiresTls |= login.verifies();
    }

    public Source with(SourceLogin other) {
        return new Source(hosts, requiresTls, stanza, repository, other);
    }

    public Source requiringTls() {
        return new Source(hosts, true, stanza, repository, login);
    }

    /** Returns the value of libpq's {@code sslmode}. */
    public String sslMode() {
        return login.sslMode(requiresTls);
    }
}
