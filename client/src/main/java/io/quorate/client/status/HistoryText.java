package io.quorate.client.status;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.Style;
import io.quorate.client.output.TextTable;
import io.quorate.client.output.TextTable.Cell;
import io.quorate.common.ByteText;
import io.quorate.common.LsnText;
import io.quorate.common.PromotionCause;
import io.quorate.common.status.DiscardedText;
import io.quorate.common.status.EpochBegin;
import io.quorate.common.status.Promotions;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.DiscardedCommits;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.Promotion;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/** Formats the output of {@code clusterctl history}, oldest promotion first. */
public final class HistoryText {
    private static final List<String> HEADINGS =
            List.of("EPOCH", "NO", "PRIMARY", "TL", "FROM", "FORK LSN", "LOST", "DISCARDED", "TIME", "REASON");

    private static final String LEGEND = """

            LOST none: no commit that the synchronous standbys had confirmed was lost.
            """;

    private static final int LAST_EPOCHS = 3;

    private HistoryText() {}

    /** Returns one line about the last change of primary, or an empty string before the first promotion. */
    static String lastChange(List<EpochBegin> epochs, Style style) {
        if (epochs.isEmpty()) {
            return "";
        }
        EpochBegin last =
                epochs.stream().filter(HistoryText::isChange).findFirst().orElse(epochs.get(0));
        String holder = last.promotion().getHolder();
        String change = last.before()
                .filter(before -> !before.equals(holder))
                .map(before -> before + " -> " + holder)
                .orElse(holder + " again");
        return last.loss() == EpochBegin.Loss.FIRST
                ? "no failover so far\n"
                : "last change of primary: " + change + loss(last, style) + "\n";
    }

    /**
     * Returns true if the epoch counts as a change of primary. A new epoch on the same primary without any loss does
     * not, so that it does not hide the change before it.
     */
    private static boolean isChange(EpochBegin epoch) {
        boolean isSame = epoch.before().equals(Optional.of(epoch.promotion().getHolder()));
        return epoch.loss() != EpochBegin.Loss.FIRST && (!isSame || epoch.loss() != EpochBegin.Loss.NOTHING);
    }

    static String lastEpochs(List<EpochBegin> epochs, Style style) {
        return epochs.stream()
                .limit(LAST_EPOCHS)
                .map(epoch -> "  " + epoch.promotion().getEpoch() + "  "
                        + epoch.promotion().getHolder() + "  "
                        + epoch.promotion().getReason() + loss(epoch, style) + "\n")
                .collect(Collectors.joining("", epochs.isEmpty() ? "" : "\nepochs:\n", ""));
    }

    private static String loss(EpochBegin epoch, Style style) {
        String bytes = ByteText.of(epoch.promotion().getLostBytes());
        String lost = switch (epoch.loss()) {
            case FIRST -> "";
            case NOTHING, UNACKNOWLEDGED -> "; no confirmed commit was lost";
            case NOT_KNOWN -> "; " + style.yellow("it is unknown whether writes were lost");
            case WRITES -> "; " + style.red("at least " + bytes + " of WAL were lost");
        };
        return lost
                + discarded(epoch.promotion(), epoch.loss(), epoch.discarded())
                        .map(what -> "; " + style.yellow("discarded: " + what))
                        .orElse("");
    }

    /** Returns the commits that a rejoin has found, or until then the unconfirmed WAL that was known at the promotion. */
    private static Optional<String> discarded(Promotion promotion, EpochBegin.Loss loss, List<DiscardedCommits> found) {
        return DiscardedText.count(found)
                .or(() -> Optional.of(ByteText.of(promotion.getLostBytes()) + " of unconfirmed WAL")
                        .filter(_ -> loss == EpochBegin.Loss.UNACKNOWLEDGED));
    }

    /** Returns the promotions as a table, followed by the locations of discarded commits. Each line ends with a line feed. */
    public static String table(ClusterHistory history, Style style, LongFunction<String> clock) {
        if (history.getPromotionsCount() == 0) {
            return "cluster " + history.getCluster() + ": no promotion yet\n";
        }
        TextTable table = new TextTable(HEADINGS, Set.of("EPOCH", "NO", "TL", "FROM", "FORK LSN", "LOST"));
        StringBuilder locations = new StringBuilder();
        for (int i = 0; i < history.getPromotionsCount(); i++) {
            Promotion promotion = history.getPromotions(i);
            List<DiscardedCommits> found = Promotions.discardedBy(history, promotion);
            table.add(row(promotion, lossOf(history, i), found, time(history, i, clock), style));
            for (DiscardedCommits each : found) {
                String what = DiscardedText.retained(
                        each.getCommits(), each.getComplete(), each.getUnconfirmed(), each.getLocation());
                locations.append("Epoch " + promotion.getEpoch() + ": " + each.getNode() + " " + what + "\n");
            }
        }
        return table.render() + LEGEND + locations;
    }

    private static EpochBegin.Loss lossOf(ClusterHistory history, int index) {
        return EpochBegin.lossOf(history, index, Durability.DURABILITY_UNSPECIFIED);
    }

    private static Optional<String> time(ClusterHistory history, int index, LongFunction<String> clock) {
        long millis = index < history.getPromotedAtMsCount() ? history.getPromotedAtMs(index) : 0;
        return millis == 0 ? Optional.empty() : Optional.of(clock.apply(millis));
    }

    private static List<Cell> row(
            Promotion promotion,
            EpochBegin.Loss loss,
            List<DiscardedCommits> found,
            Optional<String> time,
            Style style) {
        Cell lost = switch (loss) {
            case FIRST, NOTHING, UNACKNOWLEDGED -> new Cell("none");
            case NOT_KNOWN -> new Cell("unknown", style::yellow);
            case WRITES -> new Cell("at least " + ByteText.of(promotion.getLostBytes()), style::red);
        };
        return List.of(
                new Cell(Long.toString(promotion.getEpoch())),
                new Cell(Integer.toString(promotion.getNumber())),
                new Cell(promotion.getHolder()),
                new Cell(Integer.toUnsignedString(promotion.getTimeline())),
                new Cell(Integer.toUnsignedString(promotion.getParentTimeline())),
                new Cell(LsnText.of(promotion.getForkLsn())),
                lost,
                discarded(promotion, loss, found)
                        .map(what -> new Cell(what, style::yellow))
                        .orElse(new Cell("-")),
                new Cell(time.orElse("-")),
                new Cell(promotion.getReason()));
    }

    /** Returns the promotions as a JSON array. */
    public static String json(ClusterHistory history, LongFunction<String> clock) {
        return JsonText.of(json -> json.array(promotions -> {
            for (int i = 0; i < history.getPromotionsCount(); i++) {
                Promotion promotion = history.getPromotions(i);
                PromotionCause cause = Promotions.cause(history, i);
                EpochBegin.Loss loss = lossOf(history, i);
                Optional<String> time = time(history, i, clock);
                promotions.object(fields -> {
                    write(fields, promotion, cause, loss);
                    fields.field("time", time.orElse(null));
                    fields.array("discarded", all -> write(all, Promotions.discardedBy(history, promotion)));
                });
            }
        }));
    }

    private static void write(JsonText json, List<DiscardedCommits> found) throws IOException {
        for (DiscardedCommits each : found) {
            json.object(fields -> {
                fields.field("node", each.getNode());
                fields.field("commits", each.getCommits());
                fields.field("complete", each.getComplete());
                fields.field("unconfirmed", each.getUnconfirmed());
                fields.field("location", each.getLocation());
            });
        }
    }

    private static void write(JsonText json, Promotion promotion, PromotionCause cause, EpochBegin.Loss loss)
            throws IOException {
        json.field("epoch", promotion.getEpoch());
        json.field("number", promotion.getNumber());
        json.field("holder", promotion.getHolder());
        json.field("timeline", Integer.toUnsignedLong(promotion.getTimeline()));
        json.field("parent_timeline", Integer.toUnsignedLong(promotion.getParentTimeline()));
        json.field("fork_lsn", LsnText.of(promotion.getForkLsn()));
        json.field("lost_bytes", promotion.getLostBytes());
        json.field("loss_known", loss != EpochBegin.Loss.NOT_KNOWN);
        json.field("reason", DisplayNames.orNull(promotion.getReason()));
        json.field("reason_code", cause.code());
    }
}
