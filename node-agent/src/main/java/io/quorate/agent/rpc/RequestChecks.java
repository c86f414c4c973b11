package io.quorate.agent.rpc;

import io.quorate.agent.config.Address;
import io.quorate.agent.decision.Wording;
import io.quorate.agent.transport.CallerGate;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/** What a person typed, checked: each refusal names the thing, the value found and what is allowed. Pure. */
public final class RequestChecks {
    private static final int MAX_REQUESTED_BY = 100;

    private RequestChecks() {}

    /** The member that a name stands for; empty for an empty name. */
    public static Optional<NodeId> target(String name, ClusterState state) {
        if (name.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(state.members().values().stream()
                .map(Member::id)
                .filter(id -> id.name().equals(name))
                .findFirst()
                .orElseThrow(() -> Refusals.invalid("to is '" + name + "': there is no such node; " + known(state))));
    }

    /** As {@link #target}, and an empty name is refused too. */
    public static NodeId requiredTarget(String name, ClusterState state) {
        return target(name, state)
                .orElseThrow(() -> Refusals.invalid("to is missing: a failover names its node; " + known(state)));
    }

    /** The member that a name stands for. */
    public static NodeId requiredNode(String name, ClusterState state) {
        return state.members().keySet().stream()
                .filter(id -> id.name().equals(name))
                .findFirst()
                .orElseThrow(() -> Refusals.invalid("node is '" + name + "': there is no such node; " + known(state)));
    }

    /** The node that a name stands for, member or not; empty for an empty name. */
    public static Optional<NodeId> node(String what, String name) {
        if (name.isEmpty()) {
            return Optional.empty();
        }
        if (!NodeId.isValid(name)) {
            throw Refusals.invalid(what + " is '" + name + "': allowed is " + NodeId.RULE);
        }
        return Optional.of(new NodeId(name));
    }

    /** One that other nodes can dial, in the form that everybody writes. */
    public static String address(String what, String text) {
        try {
            Address address = Address.parse(text);
            if (address.isWildcard()) {
                throw Refusals.invalid(
                        what + " is " + text + ": allowed is an address that the other nodes can connect to");
            }
            return address.toString();
        } catch (IllegalArgumentException e) {
            throw Refusals.invalid(what + " is '" + text + "': allowed is " + Address.RULE);
        }
    }

    /**
     * Who asks: by his certificate, then as he says himself. Goes into the log, so it is kept short and printable.
     */
    public static String requestedBy(String text) {
        boolean isPrintable = text.chars().noneMatch(Character::isISOControl);
        if (text.length() > MAX_REQUESTED_BY || !isPrintable) {
            throw Refusals.invalid("requested_by has " + text.length() + " characters: allowed are up to "
                    + MAX_REQUESTED_BY + ", without control characters");
        }
        return CallerGate.caller().map(caller -> withName(caller.name(), text)).orElse(text);
    }

    private static String withName(String name, String text) {
        String whole = text.isEmpty() ? name : name + " (" + text + ")";
        return whole.length() <= MAX_REQUESTED_BY ? whole : whole.substring(0, MAX_REQUESTED_BY - 1) + "…";
    }

    private static String known(ClusterState state) {
        return state.isFounded()
                ? "the nodes are " + Wording.list(state.members().keySet())
                : "the cluster has not been founded yet";
    }
}
