package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.VolumeState;
import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.util.List;
import java.util.Optional;

/** Describes the nodes that lack a volume. This class has no side effects. */
public final class MissingVolumes {
    private MissingVolumes() {}

    /** Returns why a node that waits for a volume cannot be elected. Its server is down, so it makes no promise. */
    static Remark obstacle(VolumeState volumes) {
        return ProblemCode.VOLUME_MISSING.remark(
                "is waiting for a volume to be mounted at " + String.join(" and at ", volumes.unmounted()));
    }

    /** Returns a sentence that names the node and its mount points, if the node waits for a volume. */
    public static Optional<String> awaited(NodeStatus status) {
        return status.notElectable()
                .filter(reason -> reason.code() == ProblemCode.VOLUME_MISSING)
                .map(reason -> status.node() + " " + reason.text());
    }

    /** Returns true if the node reports that a part of its data is missing, whether or not its server is running. */
    public static boolean lacksVolume(NodeStatus status) {
        return status.remarks().health().stream()
                .flatMap(report -> report.fitness().defects().stream())
                .anyMatch(defect -> defect.kind() == Defect.Kind.VOLUME);
    }

    /**
     * Returns the advice for a blocked election, if a node that could take part in it waits for a volume.
     *
     * @param otherwise the advice for an election without those nodes
     */
    public static Optional<Hint> electionHint(ClusterView view, Hint otherwise) {
        List<String> waiting = view.promotableExcept(Optional.empty()).stream()
                .flatMap(member -> view.fresh(member.id()).flatMap(MissingVolumes::awaited).stream())
                .toList();
        if (waiting.isEmpty()) {
            return Optional.empty();
        }
        String text =
                String.join("; ", waiting) + ": mount it, and the election continues by itself. If the volume is lost"
                        + ", see repair/missing-volume.md in the manual"
                        + (otherwise.text().isEmpty() ? "" : ". Without that node: " + otherwise.text());
        return Optional.of(new Hint(Hint.Kind.OTHER, text, otherwise.commands()));
    }
}
