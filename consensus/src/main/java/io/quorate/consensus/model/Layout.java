package io.quorate.consensus.model;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Answers questions about the sites, the upstreams and the voters among the members. */
public record Layout(Map<NodeId, Member> members) {
    public static Layout of(Collection<Member> members) {
        Map<NodeId, Member> byName = new TreeMap<>();
        members.forEach(member -> byName.put(member.id(), member));
        return new Layout(byName);
    }

    /** Returns the placement of a member, or the default for any other node. */
    public Placement placementOf(NodeId node) {
        Member member = members.get(node);
        return member == null ? Placement.DEFAULT : member.placement();
    }

    public String siteOf(NodeId node) {
        return placementOf(node).site();
    }

    public boolean isInSite(NodeId node, String site) {
        return !site.isEmpty() && siteOf(node).equals(site);
    }

    /** Returns true if the nodes are known to be in different sites. A node without a site could be anywhere. */
    public boolean areRemote(NodeId one, NodeId other) {
        return !siteOf(one).isEmpty()
                && !siteOf(other).isEmpty()
                && !siteOf(one).equals(siteOf(other));
    }

    /** Returns the nodes of each site, ordered by name. */
    public Map<String, Set<NodeId>> sites() {
        return members.keySet().stream()
                .filter(node -> !siteOf(node).isEmpty())
                .collect(Collectors.groupingBy(this::siteOf, TreeMap::new, Collectors.toCollection(TreeSet::new)));
    }

    public List<NodeId> voters() {
        return members.values().stream().filter(Member::isVoter).map(Member::id).toList();
    }

    /** Returns true if a majority of the voters satisfies the condition. */
    public boolean hasMajority(Predicate<NodeId> condition) {
        List<NodeId> voters = voters();
        return 2 * voters.stream().filter(condition).count() > voters.size();
    }

    /**
     * Returns true if the nodes send each other their status. Two read replicas do so only if one is the upstream of the
     * other, so that the number of reports grows linearly with the replicas.
     */
    public boolean exchangeStatus(NodeId one, NodeId other) {
        return one.equals(other) || needsStatusOf(one, other) || needsStatusOf(other, one);
    }

    private boolean needsStatusOf(NodeId node, NodeId other) {
        Placement placement = placementOf(node);
        return placement.isVoter() || placement.upstream().equals(Optional.of(other));
    }

    /** Returns the members, of which those whose upstream is no longer a member stream from the primary. */
    public List<Member> withoutMissingUpstreams() {
        return members.values().stream()
                .map(member -> member.withPlacement(member.placement()
                        .withUpstream(member.placement().upstream().filter(members::containsKey))))
                .toList();
    }

    /** Returns why this layout cannot work, if it cannot. */
    public Optional<String> defect() {
        return members.values().stream()
                .flatMap(member -> defect(member).stream())
                .findFirst();
    }

    public Optional<String> defect(Member member) {
        Optional<NodeId> upstream = member.placement().upstream();
        if (!member.isData() && (upstream.isPresent() || !member.isVoter())) {
            return Optional.of(member.id() + " is a witness, so it must vote and cannot have an upstream");
        }
        if (!member.isVoter() && (member.priority() > 0 || member.mayAcknowledge())) {
            return Optional.of(
                    member.id() + " is a non-voting replica, so it cannot have a priority or be a synchronous standby");
        }
        if (upstream.isPresent()
                && upstream.map(members::get).filter(Member::isData).isEmpty()) {
            return Optional.of("invalid value \"" + upstream.get() + "\" for the upstream of " + member.id()
                    + ": expected a member that runs PostgreSQL");
        }
        String site = member.placement().site();
        if (!site.isEmpty() && members.containsKey(new NodeId(site))) {
            return Optional.of("the name \"" + site + "\" cannot be used for both a site and a node");
        }
        List<String> chain = new ArrayList<>(List.of(member.id().name()));
        while (upstream.isPresent()) {
            String next = upstream.get().name();
            if (chain.contains(next)) {
                return Optional.of("the upstreams would form a cycle: " + String.join(" -> ", chain) + " -> " + next);
            }
            chain.add(next);
            upstream = placementOf(upstream.get()).upstream();
        }
        return Optional.empty();
    }

    /** Returns the reasons why the policy cannot work with this layout. */
    public List<String> conflictsWith(SitePolicy policy) {
        List<Member> promotable =
                members.values().stream().filter(Member::isPromotable).toList();
        List<String> conflicts = new ArrayList<>();
        String preferred = policy.preferredSite();
        if (!preferred.isEmpty() && promotable.stream().noneMatch(member -> isInSite(member.id(), preferred))) {
            conflicts.add("preferred_site=" + preferred + " requires a voting data node in that site");
        }
        for (Member primary : promotable) {
            if (policy.requiresRemote()
                    && promotable.stream()
                            .noneMatch(standby -> standby.mayAcknowledge() && areRemote(primary.id(), standby.id()))) {
                conflicts.add(
                        "synchronous_site=require_remote would block all commits on " + primary.id() + ", because "
                                + (siteOf(primary.id()).isEmpty()
                                        ? "it has no site"
                                        : "no node in another site can be a synchronous standby"));
            }
        }
        return conflicts;
    }

    /** Returns the data nodes other than the primary. The voters come first, so that they get replication slots first. */
    public Set<NodeId> standbysOf(NodeId primary) {
        return members.values().stream()
                .filter(member -> member.isData() && !member.id().equals(primary))
                .sorted(Comparator.comparing(member -> !member.isVoter()))
                .map(Member::id)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }
}
