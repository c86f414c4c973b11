package io.quorate.consensus.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A cluster member as recorded in the Raft log. Addresses have the form {@code host:port}. The PostgreSQL address of a
 * witness is empty.
 *
 * @param priority 0 to 100. Among standbys with the same amount of WAL, the one with the highest priority is elected. A
 *     member with priority 0 is never elected.
 * @param raftIncarnation the number of the node's Raft identity, starting at 1
 * @param mayAcknowledge true if the member may be a synchronous standby
 * @param isMaintenanceRequested true if an operator has requested maintenance mode, which takes effect when
 *     {@link ClusterState#isInMaintenance} returns true
 * @param moves how often the addresses of this node have changed; see {@link MoveCounts}
 * @param repair present if the Raft identity has replaced a damaged one of the same node
 */
public record Member(
        NodeId id,
        MemberKind kind,
        String raftAddress,
        String apiAddress,
        String postgresAddress,
        int priority,
        int raftIncarnation,
        boolean mayAcknowledge,
        boolean isMaintenanceRequested,
        int moves,
        Placement placement,
        Optional<Repair> repair) {
    public static final int MAX_PRIORITY = 100;
    public static final int DEFAULT_PRIORITY = 50;
    public static final int FIRST_INCARNATION = 1;
    private static final Pattern ADDRESS = Pattern.compile("\\S+:([1-9][0-9]{0,4})");
    private static final int MAX_PORT = 65535;

    /**
     * Returns true if the text has the form {@code host:port}. A Raft address must have this form, because Ratis shuts
     * down a server that is given any other.
     */
    public static boolean isAddress(String text) {
        Matcher matcher = ADDRESS.matcher(text);
        return matcher.matches() && Integer.parseInt(matcher.group(1)) <= MAX_PORT;
    }

    /** Creates a member with the initial defaults: it may be a synchronous standby and is not in maintenance mode. */
    public Member(
            NodeId id,
            MemberKind kind,
            String raftAddress,
            String apiAddress,
            String postgresAddress,
            int priority,
            int raftIncarnation) {
        this(
                id,
                kind,
                raftAddress,
                apiAddress,
                postgresAddress,
                priority,
                raftIncarnation,
                true,
                false,
                0,
                Placement.DEFAULT,
                Optional.empty());
    }

    /**
     * Validates a member's priority.
     *
     * @throws IllegalArgumentException if the priority is out of range
     */
    public static void requirePriority(NodeId node, int priority) {
        if (priority < 0 || priority > MAX_PRIORITY) {
            throw new IllegalArgumentException("invalid value \"" + priority + "\" for the priority of " + node
                    + ": expected an integer from 0 to " + MAX_PRIORITY);
        }
    }

    public Member {
        requirePriority(id, priority);
        if (moves < 0) {
            throw new IllegalArgumentException(
                    "invalid value \"" + moves + "\" for the number of moves of " + id + ": expected at least 0");
        }
        if (raftIncarnation < FIRST_INCARNATION) {
            throw new IllegalArgumentException("invalid value \"" + raftIncarnation + "\" for the Raft incarnation of "
                    + id + ": expected at least 1");
        }
    }

    /** Returns a copy of this member with a different Raft incarnation. */
    public Member withRaftIncarnation(int number) {
        return new Member(
                id,
                kind,
                raftAddress,
                apiAddress,
                postgresAddress,
                priority,
                number,
                mayAcknowledge,
                isMaintenanceRequested,
                moves,
                placement,
                Optional.empty());
    }

    public Member withPlacement(Placement next) {
        return new Member(
                id,
                kind,
                raftAddress,
                apiAddress,
                postgresAddress,
                priority,
                raftIncarnation,
                mayAcknowledge,
                isMaintenanceRequested,
                moves,
                next,
                repair);
    }

    /** Returns a copy of this member at other addresses, with one more move. */
    public Member movedTo(String raft, String api, String postgres) {
        return new Member(
                id,
                kind,
                raft,
                api,
                postgres,
                priority,
                raftIncarnation,
                mayAcknowledge,
                isMaintenanceRequested,
                moves + 1,
                placement,
                repair);
    }

    /** Returns the Raft address, the API address and, unless this is a witness, the PostgreSQL address. */
    public List<String> addresses() {
        return Stream.of(raftAddress, apiAddress, postgresAddress)
                .filter(address -> !address.isEmpty())
                .toList();
    }

    /**
     * The earlier Raft incarnations of a repaired member.
     *
     * @param joined the incarnation with which the member joined the Raft group
     * @param replaced the incarnation that the latest repair has replaced
     */
    public record Repair(int joined, int replaced) {}

    /** Returns this member with a new Raft incarnation in place of a damaged one. */
    public Member repairedAs(int number) {
        return new Member(
                id,
                kind,
                raftAddress,
                apiAddress,
                postgresAddress,
                priority,
                number,
                mayAcknowledge,
                isMaintenanceRequested,
                moves,
                placement,
                Optional.of(new Repair(joinedIncarnation(), raftIncarnation)));
    }

    public int joinedIncarnation() {
        return repair.map(Repair::joined).orElse(raftIncarnation);
    }

    public boolean isRepairOf(int incarnation) {
        return repair.filter(latest -> latest.replaced() == incarnation).isPresent();
    }

    /** Returns true if this member was moved or repaired, and an agent with the given Raft incarnation is an old copy of it. */
    public boolean supersedes(int incarnation) {
        return (moves > 0 || repair.isPresent()) && incarnation < raftIncarnation;
    }

    /** Returns true if a primary may use this member as a synchronous standby. */
    public boolean canBeSynchronous() {
        return isData() && mayAcknowledge && !isMaintenanceRequested;
    }

    public boolean isData() {
        return kind == MemberKind.DATA;
    }

    public boolean isVoter() {
        return placement.isVoter();
    }

    /** Returns true if the member takes part in elections of the primary, so that it can hold the lease. */
    public boolean isPromotable() {
        return isData() && isVoter();
    }

    /**
     * A change to a member that an operator requests. Empty fields leave the member's value unchanged.
     *
     * @param priority the new priority, 0 to 100
     * @param mayAcknowledge whether the member may be a synchronous standby
     * @param maintenance whether the member is to be in maintenance mode
     * @param site the new site, or an empty text for none
     * @param upstream the name of the new upstream, or an empty text for none
     */
    public record Change(
            NodeId node,
            Optional<Integer> priority,
            Optional<Boolean> mayAcknowledge,
            Optional<Boolean> maintenance,
            Optional<String> site,
            Optional<String> upstream) {
        /** Lists the properties that can be changed, for the error message about an empty change. */
        public static final String CHANGEABLE_PROPERTIES =
                "the priority, the eligibility as a synchronous standby, maintenance mode, the site or the upstream";

        public Change {
            priority.ifPresent(number -> requirePriority(node, number));
            site.ifPresent(name -> Placement.requireSite("site", name));
            if (upstream.filter(name -> !name.isEmpty() && !NodeId.isValid(name))
                    .isPresent()) {
                throw new IllegalArgumentException(
                        "invalid value \"" + upstream.get() + "\" for upstream: expected " + NodeId.RULE);
            }
        }

        /** Returns an empty change for the node. Use the {@code with} methods to add to it. */
        public static Change of(NodeId node) {
            return new Change(
                    node, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
        }

        /**
         * Returns a copy of this change that also sets the priority.
         *
         * @throws IllegalArgumentException if the priority is out of range
         */
        public Change withPriority(int number) {
            return new Change(node, Optional.of(number), mayAcknowledge, maintenance, site, upstream);
        }

        public Change withMayAcknowledge(boolean may) {
            return new Change(node, priority, Optional.of(may), maintenance, site, upstream);
        }

        public Change withMaintenance(boolean isRequested) {
            return new Change(node, priority, mayAcknowledge, Optional.of(isRequested), site, upstream);
        }

        public Change withSite(String name) {
            return new Change(node, priority, mayAcknowledge, maintenance, Optional.of(name), upstream);
        }

        public Change withUpstream(String name) {
            return new Change(node, priority, mayAcknowledge, maintenance, site, Optional.of(name));
        }

        public boolean isEmpty() {
            return equals(of(node));
        }

        /** Returns a copy of the member with this change applied. */
        public Member appliedTo(Member member) {
            return new Member(
                    member.id,
                    member.kind,
                    member.raftAddress,
                    member.apiAddress,
                    member.postgresAddress,
                    priority.orElse(member.priority),
                    member.raftIncarnation,
                    mayAcknowledge.orElse(member.mayAcknowledge),
                    maintenance.orElse(member.isMaintenanceRequested),
                    member.moves,
                    new Placement(
                            site.orElse(member.placement.site()),
                            upstream.isEmpty()
                                    ? member.placement.upstream()
                                    : upstream.filter(name -> !name.isEmpty()).map(NodeId::new),
                            member.isVoter()),
                    member.repair());
        }

        /** Returns a description of the change for the event log. */
        public String describe() {
            List<String> parts = new ArrayList<>();
            maintenance.ifPresent(asked -> parts.add(
                    asked ? "put " + node + " into maintenance mode" : "took " + node + " out of maintenance mode"));
            priority.ifPresent(number -> parts.add("set the priority of " + node + " to " + number));
            mayAcknowledge.ifPresent(may ->
                    parts.add("made " + node + (may ? " eligible" : " ineligible") + " as a synchronous standby"));
            site.ifPresent(name ->
                    parts.add("set the site of " + node + " to " + (name.isEmpty() ? Placement.NO_SITE : name)));
            upstream.ifPresent(name ->
                    parts.add("set the upstream of " + node + " to " + (name.isEmpty() ? "the primary" : name)));
            return String.join(", ", parts);
        }
    }
}
