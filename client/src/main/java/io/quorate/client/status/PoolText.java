package io.quorate.client.status;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.Style;
import io.quorate.client.output.TextTable;
import io.quorate.client.output.TextTable.Cell;
import io.quorate.common.PoolState;
import io.quorate.common.status.PoolConditions;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PoolEntry;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/** Formats the connected pool controllers for the status. */
final class PoolText {
    private PoolText() {}

    /** Returns the table after an empty line, or an empty string if no controller is connected. */
    static String table(ClusterStatus status, Style style) {
        if (status.getPools().getEntriesCount() == 0) {
            return "";
        }
        TextTable table = new TextTable(List.of("POOL", "STATE", "CERTIFICATE"), Set.of());
        for (PoolEntry pool : status.getPools().getEntriesList()) {
            PoolState state = PoolConditions.fromProto(pool.getCondition());
            table.add(List.of(
                    new Cell(pool.getName()),
                    state.isFault() ? new Cell(state.word(), style::red) : new Cell(state.word()),
                    new Cell(
                            pool.getCertificate().isEmpty()
                                    ? "-"
                                    : pool.getCertificate() + " (" + pool.getRole() + ")")));
        }
        int omitted = status.getPools().getOmitted();
        return "\n" + table.render() + (omitted == 0 ? "" : "and at least " + omitted + " more\n");
    }

    static void write(JsonText json, ClusterStatus status) throws IOException {
        if (!status.hasPools()) {
            json.nullField("pools");
            return;
        }
        json.object("pools", pools -> {
            pools.array("controllers", controllers -> {
                for (PoolEntry pool : status.getPools().getEntriesList()) {
                    controllers.object(fields -> {
                        fields.field("name", pool.getName());
                        fields.field(
                                "state",
                                PoolConditions.fromProto(pool.getCondition()).word());
                        fields.field("certificate", DisplayNames.orNull(pool.getCertificate()));
                        fields.field("role", DisplayNames.orNull(pool.getRole()));
                    });
                }
            });
            pools.field("omitted", status.getPools().getOmitted());
        });
    }
}
