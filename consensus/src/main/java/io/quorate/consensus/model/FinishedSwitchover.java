package io.quorate.consensus.model;

/** The result of the most recent switchover, kept for clients that are waiting for it. */
public record FinishedSwitchover(Switchover switchover, boolean succeeded, String detail) {}
