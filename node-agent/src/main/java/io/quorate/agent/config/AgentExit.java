package io.quorate.agent.config;

/**
 * The exit codes of {@code quorate-agent}. After {@link #USAGE}, {@link #CONFIGURATION} or {@link #NOT_FOUNDED}, the
 * operator must change something, and a restart would only repeat the error. After {@link #STOPPED}, a restart is not
 * wanted. After any other code, a service manager may restart the agent.
 */
public enum AgentExit {
    OK(0, "success, or the agent was stopped on request"),
    FENCED(1, "the agent fenced PostgreSQL and exited; restart the agent"),
    USAGE(2, "invalid command line"),
    CONFIGURATION(3, "invalid configuration"),
    PRECONDITION(4, "a required resource on this machine is missing, in use or not accessible"),
    NOT_FOUNDED(
            5,
            "the node is not initialized or is no longer a member, a bootstrap, join or recovery was refused, a damaged file needs an operator, or the cluster was detached"),
    LOG_DEAD(6, "the agent fenced PostgreSQL and exited because the Raft log failed; restart the agent"),
    DEFECT(7, "internal error in Quorate; see the agent log for details"),
    STOPPED(8, "the whole node was stopped, by 'quorate-agent stop' or because the cluster was detached");

    private final int code;
    private final String meaning;

    AgentExit(int code, String meaning) {
        this.code = code;
        this.meaning = meaning;
    }

    /** Returns the exit code of the process, from 0 to 8. */
    public int code() {
        return code;
    }

    /** Returns a short description of the exit code for the help text. */
    public String meaning() {
        return meaning;
    }
}
