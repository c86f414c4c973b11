package io.quorate.chaos.nemesis;

/** The host that a fault targets. */
public enum Target {
    PRIMARY("the primary's"),
    STANDBY("a standby's"),
    /** The host whose agent is the Raft leader. */
    COORDINATOR("the coordinator's"),
    WITNESS("the witness's");

    private final String possessive;

    Target(String possessive) {
        this.possessive = possessive;
    }

    String possessive() {
        return possessive;
    }
}
