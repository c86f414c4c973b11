package io.quorate.client.settings;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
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

/** Changes all settings in an editor. */
@Command(
        name = "edit",
        sortOptions = false,
        description = {
            "Opens the settings of all nodes in an editor (VISUAL, EDITOR, or vi), in the form of",
            "postgresql.conf and pg_hba.conf, and records what was saved."
        },
        footer = "  clusterctl settings edit")
final class SettingsEditCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--file", paramLabel = "FILE", description = "Take this file's text instead; - for stdin.")
    @Nullable
    private String file;

    @Mixin
    private final SettingsChange.Options options = new SettingsChange.Options();

    /** What was typed, until it is recorded. */
    private Optional<Path> typed = Optional.empty();

    SettingsEditCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        boolean isRecorded = false;
        try (ClusterClient client = invocation.connect()) {
            ExitCode end = new SettingsChange(invocation, spec.commandLine(), options)
                    .run(client, kept -> SettingsDraft.parse(text(kept)));
            isRecorded = end == ExitCode.OK && !options.isDryRun;
            return end.number();
        } finally {
            leave(isRecorded);
        }
    }

    /** A mistake in it does not cost the rest. */
    private void leave(boolean isRecorded) {
        if (typed.isPresent() && isRecorded) {
            delete(typed.get());
        } else {
            typed.ifPresent(draft -> invocation.progress(
                    "clusterctl: your text is kept in " + draft + ": 'clusterctl settings edit --file " + draft + "'"));
        }
    }

    private static void delete(Path draft) {
        try {
            Files.deleteIfExists(draft);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot remove " + draft, e);
        }
    }

    private List<String> text(KeptSettings kept) {
        try {
            if (file == null) {
                return edited(kept);
            }
            return file.equals("-") ? invocation.shell().in().lines().toList() : linesOf(Path.of(file));
        } catch (IOException unreadable) {
            throw new IllegalArgumentException("the settings cannot be read: " + unreadable, unreadable);
        }
    }

    private List<String> edited(KeptSettings kept) throws IOException {
        List<String> lines = new ArrayList<>(List.of(
                "# PostgreSQL's settings on all nodes, version " + kept.last().getNumber() + ".",
                "# Parameters as in postgresql.conf: work_mem = '64MB'",
                "# Lines for clients as in pg_hba.conf; the first one that fits a client counts:",
                "# host all report 10.0.0.0/8 scram-sha-256",
                "# Lines for their maps as in pg_ident.conf, after the word ident:",
                "# ident staff anna@EXAMPLE.COM anna",
                "# Slots that every next primary has, too; for a logical one also its database and plugin:",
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
        typed = Optional.of(draft);
        return linesOf(draft);
    }

    /** What is no text in UTF-8 is found, and named, with the change that it would make. Some editors begin with a mark. */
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
            if (code != 0) {
                throw new IllegalArgumentException(
                        "'" + editor + "' ended with code " + code + ": nothing was changed");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UncheckedIOException(new IOException("interrupted while the editor was open", interrupted));
        }
    }
}
