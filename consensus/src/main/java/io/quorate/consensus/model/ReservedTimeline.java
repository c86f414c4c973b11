package io.quorate.consensus.model;

/** A timeline number that was reserved for a promotion, and the epoch in which it was reserved. */
public record ReservedTimeline(Epoch epoch, Timeline timeline) {}
