package io.quorate.consensus.model;

import java.time.Duration;

/**
 * The part of the policy that concerns sites. It has no effect while the members have no sites.
 *
 * @param preferredSite the site whose nodes win a tie in an election; empty if there is none
 * @param failbackAfter how long the preferred site must be ready before the primary returns to it; zero for never
 */
public record SitePolicy(SynchronousSite synchronousSite, String preferredSite, Duration failbackAfter) {
    public static final SitePolicy DEFAULT = new SitePolicy(SynchronousSite.PREFER_REMOTE, "", Duration.ZERO);

    /** Where the standbys are that commits wait for, relative to the site of the primary. */
    public enum SynchronousSite {
        /** Commits wait for another site while it has a standby, and otherwise for the primary's site. */
        PREFER_REMOTE,
        /** Commits block while no other site has a standby. */
        REQUIRE_REMOTE,
        ANY
    }

    public SitePolicy {
        Placement.requireSite("preferred_site", preferredSite);
        if (!failbackAfter.isZero() && preferredSite.isEmpty()) {
            throw new IllegalArgumentException(
                    "failback_after requires a preferred_site: set one, or set failback_after=0s");
        }
    }

    public boolean requiresRemote() {
        return synchronousSite == SynchronousSite.REQUIRE_REMOTE;
    }
}
