package io.quorate.consensus.model;

/**
 * Records that a lease holder had every acknowledged write when it was elected, as shown by the promises of that
 * election. It is absent for a holder that an operator chose.
 *
 * @param incarnation the incarnation of the holder's data directory at the election
 * @param position the end of the holder's WAL at the election
 */
public record Completeness(Incarnation incarnation, WalPosition position) {}
