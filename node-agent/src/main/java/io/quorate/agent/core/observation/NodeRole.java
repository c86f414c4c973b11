package io.quorate.agent.core.observation;

/** The role that a node reports for itself. */
public enum NodeRole {
    UNKNOWN,
    PRIMARY,
    STANDBY,
    WITNESS
}
