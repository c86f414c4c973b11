package io.quorate.chaos.check;

import java.util.Optional;

/**
 * The state that one node reported after all faults were healed.
 *
 * @param timeline the timeline of its WAL
 * @param upstream the node that it streams from; empty if it is not streaming
 * @param digest a digest of the content of all tables, computed by the same query on every node
 */
public record NodeReport(String node, Role role, long timeline, Optional<String> upstream, Optional<String> digest) {
    /** The role of a node. */
    public enum Role {
        PRIMARY,
        STANDBY,
        /** The node has no PostgreSQL server. */
        WITNESS,
        /** The node did not respond, so the other fields of the report are meaningless. */
        SILENT
    }

    /** Returns the report for a node that did not respond. */
    public static NodeReport silent(String node) {
        return new NodeReport(node, Role.SILENT, 0, Optional.empty(), Optional.empty());
    }
}
