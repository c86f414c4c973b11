package io.quorate.consensus.model;

import java.util.List;
import java.util.Optional;

/**
 * The changes of the policy. A new version is only desired at first: the lease holder works towards it, while elections
 * still follow the active version. The lease holder activates the version once it is in effect.
 *
 * @param versions the latest {@link #MAX_VERSIONS} versions, oldest first; empty if the policy has never changed
 * @param outgoing the version that stays active until the desired one is activated; empty if the desired one is active
 * @param asyncSwitches the epochs that began with durability async and ended without it, or the other way round, in
 *     ascending order. They show which past failovers could lose acknowledged writes.
 */
public record PolicyLog(List<PolicyVersion> versions, Optional<PolicyVersion> outgoing, List<Epoch> asyncSwitches) {
    public static final int MAX_VERSIONS = 20;

    public static final PolicyLog UNCHANGED = new PolicyLog(List.of(), Optional.empty(), List.of());

    public PolicyLog {
        versions = last(MAX_VERSIONS, versions);
        asyncSwitches = last(ClusterState.MAX_HISTORY, asyncSwitches);
    }

    private static <T> List<T> last(int count, List<T> all) {
        return List.copyOf(all.subList(Math.max(0, all.size() - count), all.size()));
    }

    /** Returns the version number of the desired policy. */
    public long number() {
        return versions.isEmpty() ? 0 : versions.getLast().number();
    }

    public long activeNumber() {
        return outgoing.map(PolicyVersion::number).orElse(number());
    }

    /** Returns true if the desired policy is not active yet. */
    public boolean isPending() {
        return outgoing.isPresent();
    }
}
