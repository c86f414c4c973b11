package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Shape;

/** A kind of fault. Its targets are chosen at injection time, based on which node is the primary then. */
public interface Nemesis {
    /** Returns the name for reports and tables, such as {@code primary's host frozen}. */
    String name();

    /** Returns true if the remaining nodes are expected to keep serving during the fault. */
    boolean keepsMajority();

    /** Returns true if a lab of this shape has the components that the fault targets. */
    default boolean appliesTo(Shape shape) {
        return true;
    }

    /** Returns whether the fault keeps both the agent and the guards of its target from running, so that fencing may be late. */
    default boolean suspendsFencing() {
        return false;
    }

    /** Injects the fault. */
    Injection inject(Scene scene);
}
