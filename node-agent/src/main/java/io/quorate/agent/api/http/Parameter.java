package io.quorate.agent.api.http;

import java.util.regex.Pattern;

/** The query parameters of the health checks. Those that Patroni has too have the same names. */
enum Parameter {
    LAG(
            "lag",
            "[0-9]{1,18} ?(B|kB|MB|GB|TB)?",
            "a number of bytes with an optional unit (B, kB, MB, GB, TB), such as 16MB",
            "The maximum replication lag of a standby."),
    DRAIN(
            "drain",
            LAG.pattern.pattern(),
            LAG.allowed,
            "In an agent check, the lag above which a standby gets no new connections but keeps its sessions."),
    DELAYED("delayed", "false", "false", "Pass only if the standby has no recovery_min_apply_delay."),
    REPLICATION_STATE("replication_state", "streaming", "streaming", "Pass only if the standby is streaming."),
    MODE(
            "mode",
            "apply|write",
            "apply or write",
            "Whether lag is measured by replayed WAL (apply, the default) or by received WAL (write).");

    /** The prefix of Patroni's parameters that select nodes by tag. Quorate nodes have no tags. */
    static final String TAG_PREFIX = "tag_";

    final String key;
    final String allowed;
    final String description;
    private final Pattern pattern;

    Parameter(String key, String pattern, String allowed, String description) {
        this.key = key;
        this.pattern = Pattern.compile(pattern);
        this.allowed = allowed;
        this.description = description;
    }

    boolean allows(String value) {
        return pattern.matcher(value).matches();
    }
}
