package io.quorate.agent.simulation;

import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Placement;
import io.quorate.consensus.model.SitePolicy;
import io.quorate.consensus.model.SitePolicy.SynchronousSite;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Draws simulated clusters with sites, cascading standbys and read replicas. */
final class SiteProfile {
    // A layout has one character for each node, starting with n1. A letter is the site of the node, and a capital
    // letter
    // is a read replica in that site. "w" is the witness, which has a site of its own, and a node with a dot has no
    // site.
    static final String TWO_PAIRS_AND_WITNESS = "aabbw";
    static final String TWO_PAIRS_AND_THIRD_SITE = "aabbc";
    static final String THREE_SITES = "abc";
    static final String TWO_SITES_AND_WITNESS = "abw";
    static final String LOCAL_PAIR_AND_REMOTE_NODE = "aab";
    static final String PRIMARY_AND_REMOTE_PAIR = "abb";
    static final String REMOTE_PAIR_AMONG_THREE_SITES_AND_WITNESS = "abbcw";
    private static final String LOCAL_MAJORITY_AND_REMOTE_PAIR = "aaabb";
    private static final String THREE_SITES_AND_READ_REPLICA = "abBc";
    private static final String THREE_NODES_WITHOUT_SITES = "...";
    private static final String FIVE_NODES_WITHOUT_SITES = ".....";

    /** The layouts to draw from. The first one is listed twice, so that it is drawn twice as often. */
    private static final List<String> LAYOUTS = List.of(
            TWO_PAIRS_AND_WITNESS,
            TWO_PAIRS_AND_WITNESS,
            THREE_SITES,
            TWO_SITES_AND_WITNESS,
            LOCAL_PAIR_AND_REMOTE_NODE,
            TWO_PAIRS_AND_THIRD_SITE,
            LOCAL_MAJORITY_AND_REMOTE_PAIR,
            THREE_SITES_AND_READ_REPLICA,
            THREE_NODES_WITHOUT_SITES,
            FIVE_NODES_WITHOUT_SITES);

    private SiteProfile() {}

    static World draw(long seed, ClusterProfile.Machines machines, Parts parts) {
        Dice dice = new Dice(~seed);
        String layout = dice.oneOf(LAYOUTS);
        ClusterSettings usual = ClusterSettings.DEFAULT;
        Durability durability =
                dice.oneOf(List.of(Durability.QUORUM, Durability.QUORUM, Durability.STRICT, Durability.ASYNC));
        boolean isRequired = durability == Durability.STRICT && !layout.contains(".") && dice.happens(0.5);
        SynchronousSite site = isRequired
                ? SynchronousSite.REQUIRE_REMOTE
                : dice.happens(0.15) ? SynchronousSite.ANY : SynchronousSite.PREFER_REMOTE;
        ClusterSettings settings = new ClusterSettings(
                usual.leaseDuration(),
                usual.leaseMargin(),
                usual.renewalInterval(),
                durability,
                layout.length() == 5 && dice.happens(0.3) ? 2 : 1,
                usual.maxLagOnFailoverBytes(),
                false,
                new SitePolicy(site, "", Duration.ZERO),
                false);
        List<Integer> priorities = new ArrayList<>(Collections.nCopies(layout.length(), Member.DEFAULT_PRIORITY));
        priorities.set(dice.between(0, layout.length() - 1), dice.oneOf(List.of(0, 20, 50, 80, 80)));
        boolean cascades = dice.happens(0.4);
        ClusterProfile profile =
                new ClusterProfile(layout.length(), hasWitness(layout), priorities, settings, machines);
        World world = new World(seed, profile, parts, member -> place(member, layout, cascades));
        world.network().setRoundTripBetweenSites(world.layout(), dice.oneOf(List.of(0, 40, 100)));
        return world;
    }

    /** Returns {@link #THREE_SITES} with read replicas in the second site. */
    static String threeSitesWithReadReplicas(int replicas) {
        return THREE_SITES + "B".repeat(replicas);
    }

    static boolean hasWitness(String layout) {
        return layout.endsWith("w");
    }

    /** Gives the member its site. If it cascades, its upstream is the previous node of that site. */
    static Member place(Member member, String layout, boolean cascades) {
        int index = Integer.parseInt(member.id().name().substring(1)) - 1;
        String sites = layout.toLowerCase(Locale.ROOT);
        char site = sites.charAt(index);
        boolean isVoter = site == layout.charAt(index);
        Optional<NodeId> upstream = cascades && index > 0 && sites.charAt(index - 1) == site
                ? Optional.of(new NodeId("n" + index))
                : Optional.empty();
        Member placed = member.withPlacement(new Placement(site == '.' ? "" : String.valueOf(site), upstream, isVoter));
        return isVoter
                ? placed
                : Member.Change.of(member.id())
                        .withPriority(0)
                        .withMayAcknowledge(false)
                        .appliedTo(placed);
    }

    /** Returns true if all standbys stream, and commits reach another site unless the policy does not ask for that. */
    static boolean isSettled(World world, NodeId primary) {
        ClusterState state = world.newest();
        boolean needsRemote = !world.layout().siteOf(primary).isEmpty()
                && state.settings().sites().synchronousSite() != SynchronousSite.ANY;
        return world.others(primary).stream()
                        .allMatch(standby -> standby.isStreaming() && standby.disk.epoch.equals(state.lastEpoch()))
                && state.established()
                        .filter(record -> state.settings().isAsync()
                                || (record.copies() == state.settings().acknowledgements()
                                        && record.hasCopyOutside(node ->
                                                needsRemote && !world.layout().areRemote(primary, node))))
                        .isPresent();
    }
}
