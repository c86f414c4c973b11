package io.quorate.chaos.history;

import static java.util.Objects.requireNonNull;

/**
 * Identifies the server that executed an operation. All values come from that server, never from the client's
 * assumptions.
 *
 * @param node the name of the node
 * @param isPrimary true if the server was not in recovery
 * @param epoch the epoch that the server knew; for a written row, the epoch stored in that row
 * @param timeline the timeline of its WAL
 * @param lsn its WAL position, as PostgreSQL prints it
 * @param isolation the isolation level of the transaction
 */
public record Stamp(String node, boolean isPrimary, long epoch, long timeline, String lsn, Isolation isolation) {
    public Stamp {
        requireNonNull(node);
        requireNonNull(lsn);
        if (epoch < 0 || timeline < 0) {
            throw new IllegalArgumentException("invalid epoch " + epoch + " or timeline " + timeline + " of " + node);
        }
    }
}
