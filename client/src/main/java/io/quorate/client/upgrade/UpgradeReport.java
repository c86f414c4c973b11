package io.quorate.client.upgrade;

import io.quorate.client.Outcome;
import io.quorate.common.RefusalCode;
import io.quorate.proto.v1.RetainedData;
import io.quorate.proto.v1.UpgradeProgress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The combined results of the {@code upgrade-server} check on all nodes.
 *
 * @param obstacles the reasons that prevent the upgrade, each prefixed with its node
 * @param warnings the warnings, each prefixed with the nodes that reported it
 * @param unchecked the nodes whose agent is too old to run all checks
 * @param returnsTo the data that {@code --back} returns to, if the primary's agent reports it
 */
public record UpgradeReport(
        List<String> obstacles, List<String> warnings, List<String> unchecked, Optional<RetainedData> returnsTo) {
    public UpgradeReport {
        obstacles = List.copyOf(obstacles);
        warnings = List.copyOf(warnings);
        unchecked = List.copyOf(unchecked);
    }

    /** Combines the nodes' responses. A node that did not respond counts as an obstacle. */
    public static UpgradeReport of(SortedMap<String, Outcome<UpgradeProgress>> answers) {
        List<String> obstacles = new ArrayList<>();
        List<String> unchecked = new ArrayList<>();
        List<RetainedData> retained = new ArrayList<>();
        Map<String, List<String>> nodesByWarning = new LinkedHashMap<>();
        // A switchover disconnects the clients, and is advised only if nothing else prevents the rollback.
        boolean hasOtherObstacle = answers.values().stream()
                .anyMatch(answer -> answer.obstacle().isPresent() && !advisesSwitchover(answer));
        answers.forEach((node, answer) -> {
            answer.obstacle()
                    .filter(reason -> !hasOtherObstacle || !advisesSwitchover(answer))
                    .ifPresent(reason -> obstacles.add(reason.startsWith(node + ": ") ? reason : node + ": " + reason));
            if (answer instanceof Outcome.Done<UpgradeProgress> done) {
                UpgradeProgress last = done.value();
                last.getWarningsList()
                        .forEach(text -> nodesByWarning
                                .computeIfAbsent(text, none -> new ArrayList<>())
                                .add(node));
                if (!last.getWarningsChecked()) {
                    unchecked.add(node);
                }
                if (last.hasReturnsTo()) {
                    retained.add(last.getReturnsTo());
                }
            }
        });
        List<String> warnings = new ArrayList<>();
        nodesByWarning.forEach((text, nodes) -> warnings.add(String.join(", ", nodes) + ": " + text));
        return new UpgradeReport(
                obstacles, warnings, unchecked, retained.stream().findFirst());
    }

    private static boolean advisesSwitchover(Outcome<UpgradeProgress> answer) {
        return answer.refusalCode().equals(Optional.of(RefusalCode.RETAINED_DATA_ELSEWHERE));
    }

    public static UpgradeReport refused(String obstacle) {
        return new UpgradeReport(List.of(obstacle), List.of(), List.of(), Optional.empty());
    }
}
