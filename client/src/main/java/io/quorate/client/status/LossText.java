package io.quorate.client.status;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.Style;
import io.quorate.proto.v1.LossPrediction;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Formats the predictions of what the loss of nodes and sites would do. */
final class LossText {
    private LossText() {}

    /** Returns one line for all harmless losses, and one line for each other loss. */
    static String summary(List<LossPrediction> losses, Style style) {
        List<String> harmless = new ArrayList<>();
        StringBuilder others = new StringBuilder();
        for (LossPrediction loss : losses) {
            if (loss.getAutomatic() && !loss.getMayLoseWrites()) {
                harmless.add(subject(loss));
            } else {
                others.append(style.yellow(line(loss))).append('\n');
            }
        }
        return (harmless.isEmpty() ? "" : "survives the loss of any one of: " + String.join(", ", harmless) + "\n")
                + others;
    }

    static String line(LossPrediction loss) {
        return "loss of " + subject(loss) + ": " + loss.getDetail() + "; "
                + (loss.getMayLoseWrites() ? "acknowledged writes can be lost" : "no acknowledged write is lost");
    }

    static void write(JsonText json, LossPrediction loss) throws IOException {
        json.field("site", DisplayNames.orNull(loss.getSite()));
        json.texts("nodes", loss.getNodesList());
        json.field("outcome", loss.getOutcome());
        json.field("automatic", loss.getAutomatic());
        json.field("may_lose_writes", loss.getMayLoseWrites());
        json.field("detail", loss.getDetail());
    }

    private static String subject(LossPrediction loss) {
        return loss.getSite().isEmpty() ? String.join(", ", loss.getNodesList()) : "site " + loss.getSite();
    }
}
