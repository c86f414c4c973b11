package io.quorate.common;

/** Names the way out for a cluster whose primary fails during a pause, in which its lease does not expire. */
public final class PauseHints {
    private PauseHints() {}

    /** Returns the hint for a lease holder whose agent is running, but whose server is not primary. */
    public static Hint serverDown(String holder) {
        return Hint.forPause(
                "run 'clusterctl resume': during a pause, PostgreSQL is not restarted automatically and no standby is promoted;"
                        + " to keep the pause, run 'clusterctl restart " + holder + " --in-place'",
                "clusterctl resume");
    }

    /** Returns the hint for a lease holder whose agent is unreachable. */
    public static Hint holderUnreachable(String holder, long epoch) {
        return Hint.forPause(
                "the lease of " + holder
                        + " does not expire during a pause: start its agent or, if its host is off, run '"
                        + declareDown(holder, epoch) + "'",
                declareDown(holder, epoch),
                Hint.SHOW_AGENT_STATUS);
    }

    /** Returns the hint for a lease holder whose agent is running but has not completed the resume. */
    public static Hint resumeIncomplete(String holder, long epoch) {
        return Hint.of(
                "a resume takes a few seconds; if this persists, see the agent log on " + holder
                        + ", or turn off that host and run '" + declareDown(holder, epoch) + "'",
                Hint.SHOW_AGENT_LOG);
    }

    private static String declareDown(String holder, long epoch) {
        return "clusterctl declare-down " + holder + " --epoch " + epoch;
    }
}
