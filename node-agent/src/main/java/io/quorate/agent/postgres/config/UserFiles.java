package io.quorate.agent.postgres.config;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.ServerConfig;
import io.quorate.agent.postgres.datadir.ConfigText;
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

/**
 * The user's own configuration, outside the data directory, because clones and rewinds replace what lies inside. It is made from
 * the server's former one the first time and belongs to the user from then on.
 */
public final class UserFiles {
    /** UTF-8's mark of itself, and UTF-16's two, as raw text. */
    private static final String MARK = "\u00EF\u00BB\u00BF";

    private static final List<String> MARKS_OF_WIDE_TEXT = List.of("\u00FF\u00FE", "\u00FE\u00FF");

    private static final String ONE_LINE =
            " is one line for PostgreSQL (carriage returns without line feeds): save it with line feeds";

    private static final String OF_ALL = "# Of all nodes now: ";

    private final ServerConfig settings;
    private final ServerFiles files;
    private final DurableFiles writer;
    private final SettingsFiles shared;

    UserFiles(ServerConfig settings, ServerFiles files, DurableFiles writer, SettingsFiles shared) {
        this.settings = settings;
        this.files = files;
        this.writer = writer;
        this.shared = shared;
    }

    public void makeMissing() throws IOException {
        FormerFiles former = new FormerFiles(files);
        PostgresSettings ofAll = shared.recorded().settings();
        if (Files.notExists(settings.userConfig())) {
            FormerFiles.Source source = former.config();
            make(
                    settings.userConfig(),
                    source.isReadable()
                            ? withoutNeedless(
                                    ConfigTree.whole(source.file()) + commandLine(former),
                                    ofAll.parameters().keySet())
                            : "# Your own PostgreSQL settings.\n");
        }
        if (Files.notExists(settings.userHba())) {
            FormerFiles.Source source = former.hba();
            make(
                    settings.userHba(),
                    source.isReadable()
                            ? withoutShared(
                                    HbaIncludes.movedFrom(
                                            RawText.of(directoryOf(source.file())), RawText.read(source.file())),
                                    ofAll.hbaLines())
                            : HbaText.newUserLines(ofAll.hbaLines()));
        }
    }

    /** They would count here alone as soon as the lines of all nodes refuse nobody any more, also those that have been removed there since. */
    private static String withoutShared(String text, List<String> ofAll) {
        if (!ofAll.containsAll(HbaText.CLOSING)) {
            return text;
        }
        StringBuilder kept = new StringBuilder();
        for (String line : ConfigText.lines(text)) {
            // Also in the midst of a line that goes on.
            kept.append(line.isBlank() || line.startsWith("#") ? "" : OF_ALL).append(line);
        }
        return kept.toString();
    }

    /** What the server was started with besides its file, as lines that follow it. */
    private static String commandLine(FormerFiles former) throws IOException {
        StringBuilder lines = new StringBuilder();
        for (ConfigTree.Line option : former.options()) {
            String name = option.content().name();
            if (!OwnedSettings.includes(name) && option.content().value().indexOf('\n') < 0) {
                lines.append(ConfigText.setting(name, option.content().value()));
            }
        }
        return lines.isEmpty() ? "" : "\n# From its command line.\n" + lines;
    }

    /**
     * What would be overridden from the beginning is there to be read, and no problem of anybody's. That counts for what all nodes have, too: it
     * would come back here alone when it is taken out of their settings.
     */
    private static String withoutNeedless(String text, Set<String> ofAll) {
        StringBuilder kept = new StringBuilder();
        for (String line : ConfigText.lines(text)) {
            String name = ConfigText.nameIn(line).orElse("");
            if (OwnedSettings.includes(name)) {
                kept.append("# Quorate's own now: ");
            } else if (ofAll.contains(name)) {
                kept.append(OF_ALL);
            }
            kept.append(line);
        }
        return kept.toString();
    }

    /** Fails where PostgreSQL would, and says less of the reason. */
    public void requireReadable() throws IOException, OperationFailed {
        Path config = settings.userConfig();
        if (Files.isReadable(config) && narrow(config).startsWith(MARK)) {
            throw new OperationFailed(
                    config + " begins with a byte order mark, which PostgreSQL takes for a part of the"
                            + " first line: save it in UTF-8 without one");
        }
    }

    /** The user's lines of pg_hba.conf, raw, as they mean the same in the agent's file. */
    public String hbaLines() throws IOException, OperationFailed {
        String text = narrow(settings.userHba());
        if (isOneLine(text)) {
            throw new OperationFailed(settings.userHba() + ONE_LINE);
        }
        return HbaIncludes.movedFrom(
                RawText.of(directoryOf(settings.userHba())),
                text.startsWith(MARK) ? text.substring(MARK.length()) : text);
    }

    private static String narrow(Path file) throws IOException, OperationFailed {
        String text = RawText.read(file);
        if (MARKS_OF_WIDE_TEXT.stream().anyMatch(text::startsWith) || text.indexOf('\0') >= 0) {
            throw new OperationFailed(
                    file + " is no text that PostgreSQL reads (UTF-16, or with zero bytes): save it in UTF-8");
        }
        return text;
    }

    /**
     * Nothing is wrong with a file that is not there.
     *
     * @throws IOException when PostgreSQL takes it for a single comment, and its server cannot have been configured by it
     */
    public static void requireLines(Path file) throws IOException {
        if (Files.exists(file) && isOneLine(RawText.read(file))) {
            throw new IOException(file + ONE_LINE);
        }
    }

    /** For PostgreSQL a carriage return is a blank. */
    private static boolean isOneLine(String text) {
        return text.indexOf('\n') < 0 && text.strip().indexOf('\r') >= 0;
    }

    /** What keeps clients out of this node when it is the primary: each node needs lines of its own, and this one has none. */
    public Optional<String> missingLines(PostgresSettings ofAll) throws IOException {
        Path file = settings.userHba();
        boolean areNeeded = ofAll.hbaLines().contains(HbaText.EACH_ITS_OWN)
                && !ofAll.hbaLines().containsAll(HbaText.CLOSING);
        boolean areThere = Files.exists(file)
                && !RawText.read(file).equals(HbaText.DEFAULT_USER_LINES)
                && RawText.read(file)
                        .lines()
                        .map(String::strip)
                        .anyMatch(line -> !line.isEmpty() && !line.startsWith("#"));
        return areNeeded && !areThere
                ? Optional.of(file + " has no lines, and each node needs its own: copy those of another"
                        + " node, or no client gets in when this one is the primary")
                : Optional.empty();
    }

    /** Before a start. Returns what people should know of the user's files. */
    List<String> prepareConfig() throws IOException {
        Path config = settings.userConfig();
        List<String> problems = new ArrayList<>(makeIncludedDirectories());
        if (Files.isReadable(config) && isOneLine(RawText.read(config))) {
            problems.add(config + ONE_LINE);
        }
        return problems;
    }

    /** Settings of the user's files that Quorate's override, for people to know. */
    List<String> overridden() throws IOException {
        List<String> problems = new ArrayList<>(overridden(settings.userConfig()));
        if (ConfigTree.linesOf(settings.userConfig()).stream()
                .anyMatch(line -> line.content().name().equals("unix_socket_directories"))) {
            problems.add("the server's socket is in " + files.socketDirectory() + ", for its own user");
        }
        return problems;
    }

    /**
     * A file that was copied here from elsewhere, as Debian's is, includes a directory beside it, without which PostgreSQL does not start.
     * Where it cannot be made PostgreSQL names it.
     */
    private List<String> makeIncludedDirectories() throws IOException {
        List<String> made = new ArrayList<>();
        for (ConfigTree.Line line : ConfigTree.linesOf(settings.userConfig())) {
            boolean isBeside = line.content().name().equals("include_dir")
                    && line.content().isRelativeInclude();
            Path directory = line.included().orElse(line.file());
            if (isBeside && Files.notExists(directory) && Files.isWritable(Path.of(directoryOf(line.file())))) {
                writer.makeDirectory(directory);
                made.add(line.file() + ":" + line.number() + " includes the directory " + directory
                        + ", which was not there and is empty now: if the file was copied, copy its directory as well");
            }
        }
        return made;
    }

    /** Settings of a configuration file, and of those that it includes, that Quorate's override: for people to know. */
    public static List<String> overridden(Path config) throws IOException {
        return ConfigTree.linesOf(config).stream()
                .filter(line -> OwnedSettings.includes(line.content().name()))
                .map(line -> "setting '" + line.content().name() + "' in " + line.file()
                        + " has no effect: it belongs to Quorate")
                .distinct()
                .toList();
    }

    private void make(Path target, String raw) throws IOException {
        writer.makeDirectory(Path.of(directoryOf(target)));
        writer.write(target, RawText.bytes(raw));
    }

    private static String directoryOf(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent(), "a file lies in a directory")
                .toString();
    }
}
