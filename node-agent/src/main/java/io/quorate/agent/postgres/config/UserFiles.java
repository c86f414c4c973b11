package io.quorate.agent.postgres.config;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.LatestClusterState;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.SettingsFiles;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Manages the user's own configuration files. They are stored outside the data directory, because clones and rewinds
 * replace its contents. They are created once from the server's previous configuration, and belong to the user from
 * then on.
 */
public final class UserFiles {
    /** The byte order marks of UTF-8 and, below, of UTF-16, as raw text. */
    private static final String UTF8_BOM = "\u00EF\u00BB\u00BF";

    private static final List<String> UTF16_BOMS = List.of("\u00FF\u00FE", "\u00FE\u00FF");

    private static final String ONE_LINE =
            " has carriage returns but no line feeds, so PostgreSQL reads it as a single line; save it with line feeds";

    private static final String CLUSTER_WIDE_PREFIX = "# Now cluster-wide: ";

    private static final Pattern LOCAL_TRUST =
            Pattern.compile("(?md)^[ \\t]*local[ \\t][^#\\n]*[ \\t]trust[ \\t\\r]*(?:#.*)?$");

    private final ServerConfig settings;
    private final ServerFiles files;
    private final DurableFiles writer;
    private final SettingsFiles shared;
    private final LatestClusterState cluster;

    UserFiles(
            ServerConfig settings,
            ServerFiles files,
            DurableFiles writer,
            SettingsFiles shared,
            LatestClusterState cluster) {
        this.cluster = cluster;
        this.settings = settings;
        this.files = files;
        this.writer = writer;
        this.shared = shared;
    }

    public void createIfMissing() throws IOException {
        createIfMissing(Set.of());
    }

    /** Creates the files without the given parameters, which belong to the source of a standby cluster. */
    synchronized void createIfMissing(Set<String> ofSource) throws IOException {
        PreviousConfigFiles former = new PreviousConfigFiles(files);
        PostgresSettings clusterWide = shared.recorded().settings();
        if (Files.notExists(settings.userConfig())) {
            PreviousConfigFiles.Source source = former.config();
            make(
                    settings.userConfig(),
                    source.isReadable()
                            ? commentOutOverridden(
                                    ConfigTree.flatten(source.file()) + commandLine(former),
                                    clusterWide.parameters().keySet(),
                                    ofSource)
                            : "# Your own PostgreSQL settings.\n");
        }
        if (Files.notExists(settings.userHba())) {
            make(settings.userHba(), initialRules(former.hba(), clusterWide.hbaLines()));
        }
    }

    private String initialRules(PreviousConfigFiles.Source former, List<String> clusterWide) throws IOException {
        // The pg_hba.conf in the clone of a source need not be the one that the source uses.
        if (takesSourceRules() && !(isAdopted() && former.isReadable())) {
            return HbaText.AWAITING_SOURCE;
        }
        Path file = isAdopted() ? former.file() : files.data().resolve(DataDirectoryRules.NAME);
        if (!takesSourceRules() && DataDirectoryRules.isGenerated(file)) {
            return commentOutClusterWideRules(DataDirectoryRules.ownRules(file), clusterWide);
        }
        return former.isReadable()
                ? commentOutClusterWideRules(
                        HbaIncludes.movedFrom(RawText.of(directoryOf(former.file())), RawText.read(former.file())),
                        clusterWide)
                : HbaText.newUserLines(clusterWide);
    }

    /** Returns true before the first start of data that has run a server on this host. */
    private boolean isAdopted() {
        return Files.notExists(files.config()) && Files.exists(files.data().resolve("postmaster.opts"));
    }

    private boolean takesSourceRules() {
        return cluster.isFollowing() && !shared.recorded().settings().hbaLines().containsAll(HbaText.REJECT_ALL_RULES);
    }

    /** Returns true if this node has no rules of its own, because it has not read those of the source. */
    public boolean awaitsSourceRules() throws IOException {
        return Files.exists(settings.userHba())
                ? RawText.read(settings.userHba()).equals(HbaText.AWAITING_SOURCE)
                : takesSourceRules() && !isAdopted();
    }

    /** Makes the rules of the source this node's own, unless it has some. Returns true if it has written them. */
    public synchronized boolean takeSourceRules(List<String> rules) throws IOException {
        boolean isAwaited = awaitsSourceRules();
        if (isAwaited) {
            make(settings.userHba(), HbaText.FROM_SOURCE.seal(RawText.of(String.join("\n", rules) + "\n")));
        }
        return isAwaited;
    }

    /**
     * Comments out the rules if the cluster-wide rules end by rejecting all other clients. Once that rejection is
     * removed, the rules would otherwise apply on this node alone, including those that have since been removed from
     * the cluster-wide rules. In any case, comments out {@code local} rules with {@code trust}: initdb leaves them in
     * data directories whose server never read them.
     */
    private static String commentOutClusterWideRules(String text, List<String> clusterWide) {
        if (!clusterWide.containsAll(HbaText.REJECT_ALL_RULES)) {
            return LOCAL_TRUST.matcher(text).replaceAll("# Not taken over from the data directory: $0");
        }
        StringBuilder kept = new StringBuilder();
        for (String line : ConfigText.lines(text)) {
            // Continuation lines are commented out as well.
            kept.append(line.isBlank() || line.startsWith("#") ? "" : CLUSTER_WIDE_PREFIX)
                    .append(line);
        }
        return kept.toString();
    }

    /** Returns the parameters from the server's previous command line, as lines to append to its configuration file. */
    private static String commandLine(PreviousConfigFiles former) throws IOException {
        StringBuilder lines = new StringBuilder();
        for (ConfigTree.Line option : former.options()) {
            String name = option.content().name();
            if (!OwnedSettings.includes(name) && option.content().value().indexOf('\n') < 0) {
                lines.append(ConfigText.setting(name, option.content().value()));
            }
        }
        return lines.isEmpty() ? "" : "\n# From the command line of the previous server.\n" + lines;
    }

    /**
     * Comments out the settings that Quorate manages, so that they remain readable but are not reported as problems.
     * Cluster-wide parameters are commented out as well: they would take effect again on this node alone when they are
     * removed from the cluster-wide settings.
     */
    private static String commentOutOverridden(String text, Set<String> clusterWide, Set<String> ofSource) {
        StringBuilder kept = new StringBuilder();
        for (String line : ConfigText.lines(text)) {
            String name = ConfigText.nameIn(line).orElse("");
            if (OwnedSettings.includes(name)) {
                kept.append("# Now managed by Quorate: ");
            } else if (ofSource.contains(name)) {
                kept.append("# Not taken over from the source: ");
            } else if (clusterWide.contains(name)) {
                kept.append(CLUSTER_WIDE_PREFIX);
            }
            kept.append(line);
        }
        return kept.toString();
    }

    /**
     * Fails if the encoding of the user's configuration file is one that PostgreSQL would reject with a less helpful
     * message.
     */
    public void requireReadable() throws IOException, OperationFailed {
        Path config = settings.userConfig();
        if (Files.isReadable(config) && readRejectingUtf16(config).startsWith(UTF8_BOM)) {
            throw new OperationFailed(config + " begins with a byte order mark, which PostgreSQL reads as part of the"
                    + " first line; save it as UTF-8 without a byte order mark");
        }
    }

    /**
     * Returns the user's pg_hba.conf rules as raw text, rewritten so that they have the same meaning in the generated
     * file.
     */
    public String hbaLines() throws IOException, OperationFailed {
        String text = readRejectingUtf16(settings.userHba());
        if (isOneLine(text)) {
            throw new OperationFailed(settings.userHba() + ONE_LINE);
        }
        return HbaIncludes.movedFrom(
                RawText.of(directoryOf(settings.userHba())),
                text.startsWith(UTF8_BOM) ? text.substring(UTF8_BOM.length()) : text);
    }

    private static String readRejectingUtf16(Path file) throws IOException, OperationFailed {
        String text = RawText.read(file);
        if (UTF16_BOMS.stream().anyMatch(text::startsWith) || text.indexOf('\0') >= 0) {
            throw new OperationFailed(
                    file + " is in UTF-16 or contains zero bytes, so PostgreSQL cannot read it; save it as UTF-8");
        }
        return text;
    }

    /**
     * Checks that the file has line feeds. A missing file is accepted.
     *
     * @throws IOException if PostgreSQL would read the file as a single comment, so that it cannot have configured a
     *     server
     */
    public static void requireLines(Path file) throws IOException {
        if (Files.exists(file) && isOneLine(RawText.read(file))) {
            throw new IOException(file + ONE_LINE);
        }
    }

    /** Returns true if the text separates its lines with carriage returns only, which PostgreSQL treats as spaces. */
    private static boolean isOneLine(String text) {
        return text.indexOf('\n') < 0 && text.strip().indexOf('\r') >= 0;
    }

    /**
     * Returns a problem if each node needs its own pg_hba.conf rules and this node has none. Clients could then not
     * connect while this node is the primary.
     */
    public Optional<String> missingRulesProblem(PostgresSettings clusterWide) throws IOException {
        Path file = settings.userHba();
        boolean areNeeded = clusterWide.hbaLines().contains(HbaText.PER_NODE_RULES_MARKER)
                && !clusterWide.hbaLines().containsAll(HbaText.REJECT_ALL_RULES);
        boolean areThere = Files.exists(file)
                && !HbaText.isUneditedDefault(RawText.read(file))
                && RawText.read(file)
                        .lines()
                        .map(String::strip)
                        .anyMatch(line -> !line.isEmpty() && !line.startsWith("#"));
        return areNeeded && !areThere
                ? Optional.of(file + " has no rules, but each node needs its own; copy the rules from another"
                        + " node, or no client can connect while this node is the primary")
                : Optional.empty();
    }

    /** Prepares the user's files for a server start, and returns the problems to report. */
    List<String> prepareConfig() throws IOException {
        Path config = settings.userConfig();
        List<String> problems = new ArrayList<>(makeIncludedDirectories());
        if (Files.isReadable(config) && isOneLine(RawText.read(config))) {
            problems.add(config + ONE_LINE);
        }
        return problems;
    }

    /** Returns a message for each setting in the user's files that Quorate overrides. */
    List<String> overridden() throws IOException {
        return overridden(settings.userConfig());
    }

    /**
     * Creates missing directories that the user's file includes. A file copied from elsewhere, such as Debian's, may
     * include a sibling directory without which PostgreSQL does not start. If the directory cannot be created,
     * PostgreSQL reports it.
     */
    private List<String> makeIncludedDirectories() throws IOException {
        List<String> made = new ArrayList<>();
        for (ConfigTree.Line line : ConfigTree.linesOf(settings.userConfig())) {
            boolean isBeside = line.content().name().equals("include_dir")
                    && line.content().isRelativeInclude();
            Path directory = line.included().orElse(line.file());
            if (isBeside && Files.notExists(directory) && Files.isWritable(Path.of(directoryOf(line.file())))) {
                writer.makeDirectory(directory);
                made.add(
                        line.file() + ":" + line.number() + " includes the directory " + directory
                                + ", which did not exist and was created empty; if the file was copied from elsewhere, copy that directory as well");
            }
        }
        return made;
    }

    /** Returns a message for each setting in a configuration file and its includes that Quorate overrides. */
    public static List<String> overridden(Path config) throws IOException {
        return ConfigTree.linesOf(config).stream()
                .filter(line -> OwnedSettings.includes(line.content().name()))
                .map(line -> "setting '" + line.content().name() + "' in " + line.file()
                        + " has no effect: the parameter is managed by Quorate")
                .distinct()
                .toList();
    }

    private void make(Path target, String raw) throws IOException {
        writer.makeDirectory(Path.of(directoryOf(target)));
        writer.write(target, RawText.bytes(raw));
    }

    private static String directoryOf(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent(), "a file path must have a parent directory")
                .toString();
    }
}
