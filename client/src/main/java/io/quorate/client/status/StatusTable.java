package io.quorate.client.status;

import io.quorate.client.output.LineWidth;
import io.quorate.client.output.OperationsText;
import io.quorate.client.output.Style;
import io.quorate.client.output.TextTable;
import io.quorate.client.output.TextTable.Cell;
import io.quorate.common.ByteText;
import io.quorate.common.status.EpochBegin;
import io.quorate.common.status.MemberRole;
import io.quorate.common.status.MemberState;
import io.quorate.common.status.MemberView;
import io.quorate.common.status.OperationMessages;
import io.quorate.common.status.WritablePrimary;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.StatusSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Formats the table output of {@code clusterctl status}: the cluster summary, the members, and any problems with hints.
 */
public final class StatusTable {
    private static final List<String> HEADINGS =
            List.of("NAME", "ROLE", "STATE", "TL", "LSN", "LAG", "UPSTREAM", "ENDPOINT");
    private static final String UNKNOWN = "-";

    private final Style style;
    private final LineWidth width;

    public StatusTable(Style style) {
        this(style, LineWidth.UNLIMITED);
    }

    public StatusTable(Style style, LineWidth width) {
        this.style = style;
        this.width = width;
    }

    /** Returns the status as text. Each line ends with a line feed. */
    public String render(ClusterStatus status) {
        List<MemberView> members =
                status.getMembersList().stream().map(MemberView::of).toList();
        return width.fit(new StatusHeader(style).render(status))
                + "\n"
                + table(status)
                + PoolText.table(status, style) + operations(status)
                + width.fit(operationsInProgress(members) + new ProblemText(style).render(status));
    }

    /**
     * Returns the status for {@code --watch}, in the same order as the web page: the writable node, the last change of
     * primary with its data loss, the problems, the members, the lease and backups, and the latest epochs.
     *
     * @param history the promotion history; empty if it could not be fetched
     */
    public String watched(ClusterStatus status, Optional<ClusterHistory> history) {
        List<MemberView> members =
                status.getMembersList().stream().map(MemberView::of).toList();
        Optional<List<EpochBegin>> epochs =
                history.map(known -> EpochBegin.of(known, status.getSettings().getDurability()));
        StatusHeader header = new StatusHeader(style);
        // Omit the last change while no primary accepts writes, because it would be mistaken for a statement about the
        // current outage.
        boolean isWritable = status.getSource() == StatusSource.STATUS_SOURCE_QUORUM
                && WritablePrimary.obstacle(status).isEmpty();
        String change = isWritable
                ? epochs.map(known -> HistoryText.lastChange(known, style)).orElse("last change of primary: unknown\n")
                : "";
        return width.fit(header.summaryLine(status) + "\n" + header.writableLine(status) + "\n" + change
                        + new ProblemText(style).render(status))
                + "\n"
                + table(status)
                + PoolText.table(status, style) + operations(status)
                + width.fit(operationsInProgress(members) + "\n" + header.details(status)
                        + epochs.map(known -> HistoryText.lastEpochs(known, style))
                                .orElse(""));
    }

    private String table(ClusterStatus status) {
        boolean hasSites = status.getMembersList().stream()
                .anyMatch(member -> !member.getMember().getSite().isEmpty());
        List<String> headings = new ArrayList<>(HEADINGS);
        if (hasSites) {
            headings.add("SITE");
        }
        TextTable table = new TextTable(headings, Set.of("TL", "LSN", "LAG"));
        for (MemberStatus member : status.getMembersList()) {
            List<Cell> cells = new ArrayList<>(row(MemberView.of(member)));
            String site = member.getMember().getSite();
            if (hasSites) {
                cells.add(new Cell(site.isEmpty() ? UNKNOWN : site));
            }
            table.add(cells);
        }
        return table.render();
    }

    private List<Cell> row(MemberView member) {
        return List.of(
                new Cell(member.name()),
                new Cell(member.role().word(), roleEmphasis(member.role())),
                new Cell(member.state().map(MemberState::word).orElse(UNKNOWN), stateEmphasis(member)),
                new Cell(text(member.timeline())),
                new Cell(text(member.lsn())),
                new Cell(text(member.lagBytes().map(ByteText::of))),
                new Cell(text(member.upstream())),
                new Cell(text(member.endpoint())));
    }

    private UnaryOperator<String> roleEmphasis(MemberRole role) {
        return role == MemberRole.PRIMARY ? style::bold : UnaryOperator.identity();
    }

    private UnaryOperator<String> stateEmphasis(MemberView member) {
        if (member.state().isEmpty()) {
            return style::yellow;
        }
        return switch (member.state().get()) {
            case RUNNING, STREAMING -> UnaryOperator.identity();
            case CATCHING_UP, CLONING, REWINDING, STARTING -> style::yellow;
            case STOPPED, FENCED, UNREACHABLE -> style::red;
        };
    }

    private static String text(Optional<?> value) {
        return value.map(Object::toString).orElse(UNKNOWN);
    }

    private static String operations(ClusterStatus status) {
        return status.getOperations().getEntriesCount() == 0
                ? ""
                : "\n" + OperationsText.table(OperationMessages.fromProto(status.getOperations()));
    }

    private static String operationsInProgress(List<MemberView> members) {
        StringBuilder lines = new StringBuilder();
        for (MemberView member : members) {
            member.operation()
                    .ifPresent(operation -> lines.append("in progress on ")
                            .append(member.name())
                            .append(": ")
                            .append(operation)
                            .append('\n'));
        }
        return lines.isEmpty() ? "" : "\n" + lines;
    }
}
