package io.quorate.agent.adoption;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.FormerFiles;
import io.quorate.agent.postgres.config.HbaLines;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.config.UserFiles;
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
 * Who may connect to a server that was there before Quorate, as lines of all nodes. The first line that fits a client counts, so none may be left
 * out that keeps somebody out: then all of them stay where they are.
 */
final class AdoptedLines {
    private final Path file;
    private final Set<String> hba;
    private final Set<String> ident;
    private final List<String> left = new ArrayList<>();
    private final List<String> obstacles = new ArrayList<>();

    private AdoptedLines(Path file, PostgresSettings earlier) {
        this.file = file;
        this.hba = new LinkedHashSet<>(earlier.hbaLines());
        this.ident = new LinkedHashSet<>(earlier.identLines());
    }

    /**
     * @param earlier of the cluster that these data were in, and of the one that is founded on them; their lines come first, as they did there
     * @throws IOException when a file cannot be read; the message names it
     */
    static AdoptedLines read(ServerContext on, PostgresSettings earlier) throws IOException {
        FormerFiles former = new FormerFiles(on.files());
        Path own = on.settings().userHba();
        FormerFiles.Source source = Files.exists(own) ? new FormerFiles.Source(own, "") : former.hba();
        AdoptedLines lines = new AdoptedLines(source.file(), earlier);
        if (!lines.hba.containsAll(HbaText.CLOSING)) {
            String doubt = lines.hba.contains(HbaText.EACH_ITS_OWN) && Files.notExists(own)
                    ? "each node had lines of its own in " + own + ", which is not there"
                    : source.doubt();
            if (doubt.isEmpty()) {
                lines.takeClients();
            } else {
                lines.obstacles.add("nobody can tell whom the server let in: " + doubt);
            }
        }
        lines.takeMaps(former.ident());
        return lines;
    }

    List<String> hba() {
        return List.copyOf(hba);
    }

    List<String> ident() {
        return List.copyOf(ident);
    }

    /** What does not become a line of all nodes, each with the reason. */
    List<String> left() {
        return left;
    }

    /** Why the lines cannot be those of all nodes. */
    List<String> obstacles() {
        return obstacles;
    }

    Path file() {
        return file;
    }

    private void takeClients() throws IOException {
        UserFiles.requireLines(file);
        int ofSocket = 0;
        for (HbaLines.Line line : HbaLines.of(file)) {
            String text = RawText.readable(line.text());
            if (text.isEmpty()) {
                left.add(line.place() + ": it fits nobody, because nobody is in the file that it names");
            } else if (line.isOfSocket()) {
                ofSocket++;
            } else {
                takeClient(line, text);
            }
        }
        if (ofSocket > 0) {
            left.add(file + ": " + ofSocket
                    + " lines for sockets (local): the only socket is the agent's, clients connect by TCP");
        }
        hba.addAll(HbaText.CLOSING);
    }

    /** Without a line whose method is trust nobody gets in more easily. Any other one may have asked for more than the next that fits. */
    private void takeClient(HbaLines.Line line, String text) {
        List<String> refusals = LikelySecrets.isInLine(text)
                ? List.of(line.place()
                        + " has a password, which everybody who may see the settings of all nodes would see")
                : refusals(line, List.of(text), List.of());
        if (refusals.isEmpty()) {
            hba.add(text);
        } else if (RawText.isUtf8(line.text()) && text.endsWith(" trust")) {
            left.addAll(refusals);
        } else {
            obstacles.addAll(refusals);
        }
    }

    /** Without them nobody gets in by a map. */
    private void takeMaps(FormerFiles.Source source) throws IOException {
        if (source.doubt().isEmpty()) {
            HbaLines.of(source.file()).forEach(this::takeMap);
        } else {
            left.add("lines of pg_ident.conf: " + source.doubt()
                    + "; add them with 'clusterctl settings set --add-ident'");
        }
    }

    private void takeMap(HbaLines.Line line) {
        List<String> refusals = refusals(line, List.of(), List.of(RawText.readable(line.text())));
        if (refusals.isEmpty()) {
            ident.add(RawText.readable(line.text()));
        }
        left.addAll(refusals);
    }

    /** One of the lists has the line. */
    private static List<String> refusals(HbaLines.Line line, List<String> hba, List<String> ident) {
        if (!RawText.isUtf8(line.text())) {
            return List.of(line.place() + " has letters that are not in UTF-8, as the lines of all nodes are");
        }
        try {
            return SettingsRules.refusals(new PostgresSettings(Map.of(), hba, ident), 1).stream()
                    .map(refusal -> line.place() + ": " + refusal)
                    .toList();
        } catch (IllegalArgumentException malformed) {
            return List.of(line.place() + ": " + malformed.getMessage());
        }
    }
}
