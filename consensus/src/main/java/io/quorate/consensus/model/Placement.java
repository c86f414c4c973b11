package io.quorate.consensus.model;

import java.util.Optional;

/**
 * The position of a member in the layout of the cluster.
 *
 * @param site the data center or availability zone; empty if the member has none
 * @param upstream the standby from which the member streams when it can, instead of the primary
 * @param isVoter false for a read replica, which is a listener in the Raft group
 */
public record Placement(String site, Optional<NodeId> upstream, boolean isVoter) {
    public static final Placement DEFAULT = new Placement("", Optional.empty(), true);

    /** The word with which operators remove a site. */
    public static final String NO_SITE = "none";

    public static final String SITE_RULE = NodeId.RULE + ", other than " + NO_SITE;

    public Placement {
        requireSite("site", site);
    }

    /** Accepts an empty text or the name of a site, and throws an {@link IllegalArgumentException} otherwise. */
    static void requireSite(String name, String site) {
        if (!site.isEmpty() && (!NodeId.isValid(site) || site.equals(NO_SITE))) {
            throw new IllegalArgumentException(
                    "invalid value \"" + site + "\" for " + name + ": expected " + SITE_RULE);
        }
    }

    public Placement withSite(String name) {
        return new Placement(name, upstream, isVoter);
    }

    public Placement withUpstream(Optional<NodeId> node) {
        return new Placement(site, node, isVoter);
    }
}
