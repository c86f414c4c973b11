package io.quorate.agent.feature.adoption;

import java.util.Map;
import java.util.Set;

/**
 * The part of the agent configuration that decides which replication slots of an adopted server are kept.
 *
 * @param keep the slots that become permanent, whatever their names suggest
 * @param drop the slots that are dropped
 * @param otherNodes the host of each other data node, by node name
 */
public record SlotChoices(Set<String> keep, Set<String> drop, Map<String, String> otherNodes) {
    public static final SlotChoices NONE = new SlotChoices(Set.of(), Set.of(), Map.of());

    public SlotChoices {
        keep = Set.copyOf(keep);
        drop = Set.copyOf(drop);
        otherNodes = Map.copyOf(otherNodes);
    }
}
