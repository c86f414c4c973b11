package io.quorate.agent.feature.adoption;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.DataDirectoryRules;
import io.quorate.agent.postgres.config.HbaLines;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.PreviousConfigFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.config.UserFiles;
import io.quorate.common.LikelySecrets;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Converts the pg_hba.conf and pg_ident.conf of an adopted server into cluster-wide rules. The first matching rule
 * applies, so no rule that restricts access may be omitted. If such a rule cannot be converted, all rules stay in their
 * file.
 */
final class AdoptedHbaRules {
    private final Path file;
    private final Set<String> hba;
    private final Set<String> ident;
    private final List<String> skipped = new ArrayList<>();
    private final List<String> obstacles = new ArrayList<>();

    private AdoptedHbaRules(Path file, PostgresSettings earlier) {
        this.file = file;
        this.hba = new LinkedHashSet<>(earlier.hbaLines());
        this.ident = new LinkedHashSet<>(earlier.identLines());
    }

    /**
     * Reads the rules of the server that is being adopted.
     *
     * @param earlier the settings of the cluster that this data belonged to, and of the cluster that is being created
     *     from it; their rules come first, as they did before
     * @throws IOException if a file cannot be read; the message names the file
     */
    static AdoptedHbaRules read(ServerContext context, PostgresSettings earlier) throws IOException {
        PreviousConfigFiles former = new PreviousConfigFiles(context.files());
        Path own = context.settings().userHba();
        PreviousConfigFiles.Source source = Files.exists(own) ? new PreviousConfigFiles.Source(own, "") : former.hba();
        AdoptedHbaRules lines = new AdoptedHbaRules(source.file(), earlier);
        if (!lines.hba.containsAll(HbaText.REJECT_ALL_RULES)) {
            String uncertainty = lines.hba.contains(HbaText.PER_NODE_RULES_MARKER) && Files.notExists(own)
                    ? "each node had its own rules in " + own + ", which does not exist"
                    : source.uncertainty();
            if (uncertainty.isEmpty()) {
                // The copy of the settings has the cluster-wide part of a generated file, and the operator may have
                // edited it.
                boolean hasSharedPart =
                        Files.exists(context.files().settingsCopy()) && DataDirectoryRules.isGenerated(source.file());
                lines.adoptHbaRules(hasSharedPart ? DataDirectoryRules.linesBeforeOwnRules(source.file()) : 0);
            } else {
                lines.obstacles.add("could not determine which clients the server accepted: " + uncertainty);
            }
        }
        PreviousConfigFiles.Source mappings = former.ident();
        // Data that comes from a cluster has its mappings in the copy of the cluster-wide settings.
        if (mappings.uncertainty().isEmpty() || Files.notExists(context.files().settingsCopy())) {
            lines.adoptMappings(mappings);
        }
        return lines;
    }

    List<String> hba() {
        return List.copyOf(hba);
    }

    List<String> ident() {
        return List.copyOf(ident);
    }

    /** Returns a message, with the reason, for each line that does not become a cluster-wide rule. */
    List<String> skipped() {
        return skipped;
    }

    /** Returns the reasons why the rules cannot become cluster-wide. */
    List<String> obstacles() {
        return obstacles;
    }

    Path file() {
        return file;
    }

    private void adoptHbaRules(int skippedLines) throws IOException {
        UserFiles.requireLines(file);
        for (HbaLines.Line line : HbaLines.of(file)) {
            if ((line.file().equals(file) && line.number() <= skippedLines)
                    || HbaText.standaloneRoles().lines().anyMatch(line.text()::equals)) {
                continue;
            }
            String text = RawText.readable(line.text());
            if (text.isEmpty()) {
                skipped.add(
                        line.location() + ": the rule matches no client, because the file that it refers to is empty");
            } else {
                adoptHbaRule(line, text);
            }
        }
        hba.addAll(HbaText.REJECT_ALL_RULES);
    }

    /**
     * Converts one rule. A {@code trust} rule can be omitted without making access easier. Any other rule may be
     * stricter than the next matching one.
     */
    private void adoptHbaRule(HbaLines.Line line, String text) {
        List<String> refusals = LikelySecrets.isInLine(text)
                ? List.of(
                        line.location()
                                + " contains a password, which would be visible to every user who can read the cluster-wide settings")
                : refusals(line, List.of(text), List.of());
        if (refusals.isEmpty()) {
            hba.add(text);
        } else if (RawText.isUtf8(line.text()) && text.endsWith(" trust")) {
            skipped.addAll(refusals);
        } else {
            obstacles.addAll(refusals);
        }
    }

    /** Converts the pg_ident.conf mappings, without which no client can log in through a user name map. */
    private void adoptMappings(PreviousConfigFiles.Source source) throws IOException {
        if (source.uncertainty().isEmpty()) {
            HbaLines.of(source.file()).forEach(this::adoptMapping);
        } else {
            skipped.add("pg_ident.conf mappings: " + source.uncertainty()
                    + "; add them with 'clusterctl settings set --add-ident'");
        }
    }

    private void adoptMapping(HbaLines.Line line) {
        List<String> refusals = refusals(line, List.of(), List.of(RawText.readable(line.text())));
        if (refusals.isEmpty()) {
            ident.add(RawText.readable(line.text()));
        }
        skipped.addAll(refusals);
    }

    /** Returns the reasons why a line cannot be cluster-wide. Exactly one of the two lists contains the line. */
    private static List<String> refusals(HbaLines.Line line, List<String> hba, List<String> ident) {
        if (!RawText.isUtf8(line.text())) {
            return List.of(line.location() + " is not valid UTF-8, which cluster-wide rules must be");
        }
        try {
            return SettingsRules.refusals(new PostgresSettings(Map.of(), hba, ident), 1).stream()
                    .map(refusal -> line.location() + ": " + refusal)
                    .toList();
        } catch (IllegalArgumentException malformed) {
            return List.of(line.location() + ": " + malformed.getMessage());
        }
    }
}
