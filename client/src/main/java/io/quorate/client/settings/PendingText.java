package io.quorate.client.settings;

import io.quorate.client.output.JsonText;
import io.quorate.proto.v1.PendingRestart;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;

/** Formats the parameters that are pending a restart. */
public final class PendingText {
    private PendingText() {}

    public static String of(List<PendingRestart> settings) {
        return settings.stream().map(PendingText::of).collect(Collectors.joining(", "));
    }

    private static String of(PendingRestart setting) {
        return setting.getParameter() + " " + setting.getRunning() + " -> " + setting.getConfigured()
                + (setting.getPrimaryFirst() ? " (primary first)" : "");
    }

    /** Writes the parameters as the JSON field {@code pending_restarts}. */
    public static void write(JsonText json, List<PendingRestart> settings) throws IOException {
        json.array("pending_restarts", array -> {
            for (PendingRestart setting : settings) {
                array.object(fields -> {
                    fields.field("parameter", setting.getParameter());
                    fields.field("running", setting.getRunning());
                    fields.field("configured", setting.getConfigured());
                    fields.field("primary_first", setting.getPrimaryFirst());
                });
            }
        });
    }
}
