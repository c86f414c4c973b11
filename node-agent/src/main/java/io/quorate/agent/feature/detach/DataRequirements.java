package io.quorate.agent.feature.detach;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.slots.SlotFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Determines the settings without which the detached server would not start. The data may have gained replication slots
 * and prepared transactions under cluster-wide settings that the server's own configuration does not have.
 */
final class DataRequirements {
    private static final String WAL_LEVEL = "wal_level";
    private static final int DEFAULT_SLOTS = 10;

    private final ServerContext context;
    private final ParameterValues own;
    private final ParameterValues clusterWide;
    private final List<String> report;
    private final StringBuilder lines = new StringBuilder();

    private DataRequirements(
            ServerContext context, ParameterValues own, ParameterValues clusterWide, List<String> report) {
        this.context = context;
        this.own = own;
        this.clusterWide = clusterWide;
        this.report = report;
    }

    /** Returns the lines to append to postgresql.auto.conf, and adds a warning for each of them. */
    static String lines(ServerContext context, ParameterValues own, ParameterValues clusterWide, List<String> report)
            throws IOException {
        DataRequirements requirements = new DataRequirements(context, own, clusterWide, report);
        requirements.forSlots();
        requirements.forPreparedTransactions();
        requirements.forTls();
        return requirements.lines.toString();
    }

    private void forSlots() throws IOException {
        SlotFiles slots = new SlotFiles(context.files().data(), context.writer());
        List<String> names = slots.names();
        String level = own.get(WAL_LEVEL, "replica").toLowerCase(Locale.ROOT);
        if (!level.equals("logical") && hasLogical(slots)) {
            set(WAL_LEVEL, "logical", "it has a logical replication slot");
        } else if (level.equals("minimal") && !names.isEmpty()) {
            set(WAL_LEVEL, "replica", "it has a replication slot");
        }
        atLeast("max_replication_slots", DEFAULT_SLOTS, names.size(), "replication slots");
    }

    private static boolean hasLogical(SlotFiles slots) throws IOException {
        for (String name : slots.names()) {
            if (!slots.isPhysical(name)) {
                return true;
            }
        }
        return false;
    }

    private void forPreparedTransactions() throws IOException {
        try (Stream<Path> files = Files.list(context.files().data().resolve("pg_twophase"))) {
            atLeast("max_prepared_transactions", 0, files.count(), "prepared transactions");
        }
    }

    private void forTls() {
        Stream.of(own.get("ssl_cert_file", "server.crt"), own.get("ssl_key_file", "server.key"))
                .filter(file -> own.isOn("ssl")
                        && ParameterFilter.isMissing(context.files().data(), file))
                .findFirst()
                .ifPresent(file -> set("ssl", "off", file + " does not exist on this host"));
    }

    private void atLeast(String name, int standard, long needed, String what) {
        if (number(own, name, standard) < needed) {
            long value = Math.max(needed, number(clusterWide, name, standard));
            set(name, Long.toString(value), "the number of its " + what + " is " + needed);
        }
    }

    private static long number(ParameterValues values, String name, int standard) {
        String value = values.get(name, "");
        return value.matches("[0-9]{1,9}") ? Long.parseLong(value) : standard;
    }

    private void set(String name, String value, String reason) {
        String line = ConfigText.setting(name, value);
        lines.append(line);
        report.add("warning: added " + line.strip() + " to postgresql.auto.conf; the server would not start otherwise,"
                + " because " + reason);
    }
}
