package io.quorate.chaos.day;

/** The server on which an action is performed. */
public enum ActTarget {
    /** A replicated change, which is made on the primary and reverted on whichever node is the primary by then. */
    DATABASE("the database"),
    /** The primary's own server. The action is reverted on the same server, whatever its role is by then. */
    PRIMARY("the primary"),
    STANDBY("a standby"),
    /** Every server, one after another. */
    EVERY_SERVER("every server");

    private final String text;

    ActTarget(String text) {
        this.text = text;
    }

    @Override
    public String toString() {
        return text;
    }
}
