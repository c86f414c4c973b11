package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Parses the command-line options that a server was last started with. PostgreSQL records them in
 * {@code postmaster.opts}, with each argument quoted and nothing escaped. These parameters override those in all
 * configuration files. Values are returned as raw text, without decoding.
 */
public final class StartOptions {
    /** The key of the configuration directory option in the returned map. */
    public static final String DIRECTORY = "-D";

    /**
     * The option letters that take a value, with their parameter names (src/backend/postmaster/postmaster.c). An empty
     * name marks an option for PostgreSQL developers.
     */
    private static final Map<String, String> WITH_VALUE = Map.ofEntries(
            Map.entry("D", DIRECTORY),
            Map.entry("B", "shared_buffers"),
            Map.entry("N", "max_connections"),
            Map.entry("S", "work_mem"),
            Map.entry("h", "listen_addresses"),
            Map.entry("k", "unix_socket_directories"),
            Map.entry("p", "port"),
            Map.entry("C", ""),
            Map.entry("d", ""),
            Map.entry("f", ""),
            Map.entry("r", ""),
            Map.entry("t", ""),
            Map.entry("W", ""));

    private static final Map<String, String> WITHOUT_VALUE =
            Map.of("F", "fsync=off", "l", "ssl=on", "i", "listen_addresses=*", "e", "datestyle=euro");

    private final Map<String, String> settings = new TreeMap<>();

    private StartOptions() {}

    /** Returns the parameters by lower-case name. The map is empty if no server has run in the data directory. */
    public static Map<String, String> read(Path file) throws IOException {
        StartOptions options = new StartOptions();
        String text = Files.exists(file) ? RawText.read(file).stripTrailing() : "";
        int first = text.indexOf(" \"");
        if (first >= 0 && text.endsWith("\"")) {
            Iterator<String> arguments = List.of(
                            text.substring(first + 2, text.length() - 1).split("\" \"", -1))
                    .iterator();
            while (arguments.hasNext()) {
                options.parseArgument(arguments.next(), arguments);
            }
        }
        return options.settings;
    }

    private void parseArgument(String argument, Iterator<String> next) {
        if (argument.startsWith("--")) {
            set(argument.substring(2));
            return;
        }
        for (int at = 1; at < argument.length(); at++) {
            String letter = argument.substring(at, at + 1);
            String name = WITH_VALUE.get(letter);
            if (name != null || letter.equals("c")) {
                String rest = argument.substring(at + 1);
                String value = rest.isEmpty() && next.hasNext() ? next.next() : rest;
                set(name == null ? value : name + "=" + value);
                return;
            }
            set(WITHOUT_VALUE.getOrDefault(letter, ""));
        }
    }

    private void set(String assignment) {
        int end = assignment.indexOf('=');
        if (end > 0) {
            String name = assignment.substring(0, end);
            settings.put(
                    name.equals(DIRECTORY) ? name : name.replace('-', '_').toLowerCase(Locale.ROOT),
                    assignment.substring(end + 1));
        }
    }
}
