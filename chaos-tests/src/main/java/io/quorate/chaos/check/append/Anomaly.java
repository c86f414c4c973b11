package io.quorate.chaos.check.append;

/**
 * The anomalies that no serial order can explain. Cycles have Adya's names. The "realtime" variants exist only because
 * one transaction ended before another began.
 */
public enum Anomaly {
    /** A transaction does not see what it has itself read or appended earlier. */
    INTERNAL("internal"),
    DUPLICATE("duplicate-element"),
    UNWRITTEN("unwritten-element"),
    /** An aborted read: a read of an element that a failed transaction appended. */
    G1A("G1a"),
    /** An intermediate read: a read of a list between two appends of another transaction. */
    G1B("G1b"),
    /** Two reads of a list, neither of which is a prefix of the other. */
    INCOMPATIBLE_ORDER("incompatible-order"),
    /** Two transactions read the same version of a list and both appended to it. */
    LOST_UPDATE("lost-update"),
    /** A cycle of write-write dependencies. */
    G0("G0"),
    /** A cycle of write-write and write-read dependencies. */
    G1C("G1c"),
    /** A cycle with exactly one read-write anti-dependency. */
    G_SINGLE("G-single"),
    /** A cycle with several read-write anti-dependencies. */
    G2_ITEM("G2-item"),
    G0_REALTIME("G0-realtime"),
    G1C_REALTIME("G1c-realtime"),
    G_SINGLE_REALTIME("G-single-realtime"),
    G2_ITEM_REALTIME("G2-item-realtime");

    private final String label;

    Anomaly(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }
}
