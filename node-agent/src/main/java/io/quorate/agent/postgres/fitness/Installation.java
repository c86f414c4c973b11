package io.quorate.agent.postgres.fitness;

import io.quorate.agent.postgres.repair.LibrarySearchPath;
import io.quorate.agent.postgres.session.ServerSession;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The properties of the programs of a running server, and the places in which that server finds its files.
 *
 * @param data the server's working directory
 */
record Installation(int majorVersion, Optional<String> architecture, String libdir, String sharedir, Path data) {

    private static final String QUERY = "SELECT version(), max(setting) FILTER (WHERE name = 'PKGLIBDIR'),"
            + " max(setting) FILTER (WHERE name = 'SHAREDIR') FROM pg_config()";

    private static final Pattern PROCESSOR = Pattern.compile(" on ([A-Za-z0-9_]+)-");

    /** Maps the names that the build systems and distributions use to one name for each architecture. */
    private static final Map<String, String> ALIASES = Map.of(
            "amd64", "x86_64",
            "arm64", "aarch64",
            "i386", "x86",
            "i586", "x86",
            "i686", "x86",
            "powerpc64le", "ppc64",
            "powerpc64", "ppc64",
            "ppc64le", "ppc64");

    private static final Pattern OPTION = Pattern.compile("(\\w+) = '([^']+)'");

    /** The file name extension for each template and option (PostgreSQL manual, "Dictionaries", unaccent and dict_xsyn). */
    private static final Map<String, String> DICTIONARY_FILES = Map.of(
            "simple stopwords", ".stop",
            "snowball stopwords", ".stop",
            "ispell stopwords", ".stop",
            "ispell dictfile", ".dict",
            "ispell afffile", ".affix",
            "synonym synonyms", ".syn",
            "thesaurus dictfile", ".ths",
            "unaccent rules", ".rules",
            "xsyn_template rules", ".rules");

    static Installation read(ServerSession session, Path data) throws SQLException {
        List<Optional<String>> row = session.row(QUERY);
        return new Installation(
                session.majorVersion(),
                architectureIn(row.get(0).orElseThrow()),
                row.get(1).orElseThrow(),
                row.get(2).orElseThrow(),
                data);
    }

    /** Returns the architecture in the result of {@code version()}. */
    static Optional<String> architectureIn(String version) {
        Matcher matcher = PROCESSOR.matcher(version);
        return matcher.find()
                ? Optional.of(ALIASES.getOrDefault(matcher.group(1), matcher.group(1)))
                : Optional.empty();
    }

    /** Returns the library of a C function, given the value of {@code dynamic_library_path}. */
    NeededFile functionLibrary(String name, String path) {
        return library(name, new LibrarySearchPath(libdir, path).candidatesForFunction(name, majorVersion));
    }

    /** Returns the library that a parameter names. */
    NeededFile loadedLibrary(String setting, String name, String path) {
        return library(name, new LibrarySearchPath(libdir, path).candidates(setting, name));
    }

    private NeededFile library(String name, List<String> candidates) {
        return NeededFile.library(
                name,
                candidates.stream()
                        .map(file -> file.startsWith("/") ? file : data + "/" + file)
                        .toList());
    }

    /** Returns the files that the options of a text search dictionary name. */
    List<NeededFile> dictionaryFiles(String template, String options) {
        List<NeededFile> files = new ArrayList<>();
        for (Matcher option = OPTION.matcher(options); option.find(); ) {
            String extension = DICTIONARY_FILES.get(template + " " + option.group(1));
            if (extension != null) {
                String name = "tsearch_data/" + option.group(2) + extension;
                files.add(new NeededFile(false, name, List.of(sharedir + "/" + name)));
            }
        }
        return files;
    }
}
