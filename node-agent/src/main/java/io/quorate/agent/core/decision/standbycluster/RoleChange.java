package io.quorate.agent.core.decision.standbycluster;

import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of checking a promotion or a demotion of the cluster.
 *
 * @param node the node that becomes the primary
 * @param command present if the change is accepted
 */
public record RoleChange(
        Verdict verdict,
        String reason,
        List<String> findings,
        Optional<NodeId> node,
        boolean isLossless,
        Optional<SourceCommand> command) {
    /** The file promote_demote.proto describes the values. */
    public enum Verdict {
        ACCEPTED,
        ALREADY_DONE,
        NEEDS_CONFIRMATION,
        NOT_YET,
        REFUSED,
        /** A refusal that only {@code --accept-unlogged-loss} overcomes. */
        LOSES_UNLOGGED_ROWS
    }

    public static RoleChange of(Verdict verdict, String reason, List<String> findings) {
        return new RoleChange(verdict, reason, findings, Optional.empty(), false, Optional.empty());
    }

    public static RoleChange accepted(SourceCommand command, String reason, List<String> findings) {
        return new RoleChange(Verdict.ACCEPTED, reason, findings, Optional.empty(), false, Optional.of(command));
    }

    /** Refuses an accepted change if the operator has confirmed a different one. An empty plan allows any change. */
    public RoleChange limitedTo(String confirmedPlan) {
        return verdict != Verdict.ACCEPTED || confirmedPlan.isEmpty() || confirmedPlan.equals(reason)
                ? this
                : of(
                        Verdict.REFUSED,
                        "the plan has changed since it was shown. If you run the command again, " + reason,
                        findings);
    }

    /** Refuses the change if there is a refusal for the rows of unlogged tables. An earlier refusal stays visible. */
    public RoleChange refusedForUnloggedRows(Optional<String> refusal) {
        return refusal.map(text -> of(
                        Verdict.LOSES_UNLOGGED_ROWS,
                        verdict == Verdict.REFUSED ? text + "; " + reason : text,
                        findings))
                .orElse(this);
    }

    public RoleChange withFindings(List<String> more) {
        return new RoleChange(
                verdict,
                reason,
                Stream.concat(findings.stream(), more.stream()).distinct().toList(),
                node,
                isLossless,
                command);
    }
}
