package io.quorate.client.settings;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.LossOption;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Edits the cluster-wide settings in a text editor. */
@Command(
        name = "edit",
        sortOptions = false,
        description = {
            "Open the cluster-wide settings in an editor (VISUAL, EDITOR or vi), in the syntax of",
            "postgresql.conf and pg_hba.conf, and apply the saved text."
        },
        footer = "  clusterctl settings edit")
final class SettingsEditCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--file",
            paramLabel = "FILE",
            description =
                    "Read the settings from this file instead of opening an editor; - means stdin. A file without backup or dump settings keeps the stored ones.")
    @Nullable
    private String file;

    @Mixin
    private final SettingsChange.Options options = new SettingsChange.Options();

    @Mixin
    private final LossOption loss = new LossOption();

    /** The temporary file with the edited text, which is kept until the settings have been recorded. */
    private Optional<Path> editedFile = Optional.empty();

    SettingsEditCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        boolean isRecorded = false;
        try (ClusterClient client = invocation.connect()) {
            ExitCode end = new SettingsChange(invocation, spec.commandLine(), options, loss, SettingsLosses::ofFile)
                    .run(client, this::draft);
            isRecorded = end == ExitCode.OK && !options.isDryRun;
            return end.number();
        } finally {
            cleanUp(isRecorded);
        }
    }

    /**
     * Deletes the temporary file if the settings were recorded. Otherwise keeps it, so that one error does not lose all
     * edits.
     */
    private void cleanUp(boolean isRecorded) {
        if (editedFile.isPresent() && isRecorded) {
            delete(editedFile.get());
        } else {
            editedFile.ifPresent(draft -> invocation.progress("clusterctl: your edits are saved in " + draft
                    + "; to apply them, run 'clusterctl settings edit --file " + draft + "'"));
        }
    }

    private static void delete(Path draft) {
        try {
            Files.deleteIfExists(draft);
        } catch (IOException e) {
            throw new UncheckedIOException("could not remove file " + draft, e);
        }
    }

    private SettingsDraft draft(RetainedSettings kept) {
        SettingsDraft draft = SettingsDraft.parse(text(kept));
        return file == null ? draft : BackupParameters.keptIn(draft, SettingsDraft.of(kept.last()));
    }

    private List<String> text(RetainedSettings kept) {
        try {
            if (file == null) {
                return edited(kept);
            }
            return file.equals("-") ? invocation.shell().in().lines().toList() : linesOf(Path.of(file));
        } catch (IOException unreadable) {
            throw new IllegalArgumentException("could not read the settings: " + unreadable, unreadable);
        }
    }

    private List<String> edited(RetainedSettings kept) throws IOException {
        List<String> lines = new ArrayList<>(List.of(
                "# Cluster-wide PostgreSQL settings, version " + kept.last().getNumber() + ".",
                "# Parameters as in postgresql.conf: work_mem = '64MB'",
                "# Client authentication rules as in pg_hba.conf; the first matching rule applies:",
                "# host all report 10.0.0.0/8 scram-sha-256",
                "# User name maps as in pg_ident.conf, prefixed with the word ident:",
                "# ident staff anna@EXAMPLE.COM anna",
                "# Replication slots that survive a failover; a logical slot also names its database and plugin:",
                "# slot changes:app:pgoutput",
                ""));
        lines.addAll(SettingsDraft.of(kept.last()).lines());
        Path draft = Files.createTempFile("settings", ".conf");
        try {
            Files.write(draft, lines);
            edit(draft);
        } catch (IOException | RuntimeException failed) {
            delete(draft);
            throw failed;
        }
        editedFile = Optional.of(draft);
        return linesOf(draft);
    }

    /**
     * Reads the file as UTF-8 and removes the byte order mark that some editors write. Invalid UTF-8 is reported later,
     * together with the line that it would change.
     */
    private static List<String> linesOf(Path file) throws IOException {
        String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        return text.replaceFirst("^\uFEFF", "").lines().toList();
    }

    private void edit(Path draft) throws IOException {
        Map<String, String> environment = invocation.shell().environment();
        String editor = environment.getOrDefault("VISUAL", environment.getOrDefault("EDITOR", "vi"));
        Process process = new ProcessBuilder("sh", "-c", editor + " \"$1\"", "editor", draft.toString())
                .inheritIO()
                .start();
        try {
            int code = process.waitFor();
            invocation.restartClock();
            if (code != 0) {
                throw new IllegalArgumentException(
                        "editor '" + editor + "' exited with code " + code + ": nothing was changed");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UncheckedIOException(new IOException("interrupted while the editor was open", interrupted));
        }
    }
}
