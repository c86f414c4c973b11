package io.quorate.deploy.security;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Finds the TCP ports on which processes listen, using proc(5). */
final class ListeningPorts {
    private static final String LISTENS = "0A";
    private static final int LOCAL_ADDRESS = 1;
    private static final int STATE = 3;
    private static final int INODE = 9;
    private static final int HEXADECIMAL = 16;

    private ListeningPorts() {}

    static Set<Integer> of(Collection<Long> pids) {
        try {
            Map<String, Integer> ports = new HashMap<>();
            for (String table : new String[] {"/proc/net/tcp", "/proc/net/tcp6"}) {
                Files.readAllLines(Path.of(table)).stream().skip(1).forEach(line -> add(line, ports));
            }
            Set<Integer> found = new TreeSet<>();
            for (long pid : pids) {
                for (String target : openFiles(pid)) {
                    Integer port = ports.get(target);
                    if (port != null) {
                        found.add(port);
                    }
                }
            }
            return found;
        } catch (IOException e) {
            throw new UncheckedIOException("could not list the listening ports", e);
        }
    }

    private static void add(String line, Map<String, Integer> ports) {
        List<String> fields = List.of(line.strip().split(" +", -1));
        if (fields.get(STATE).equals(LISTENS)) {
            String address = fields.get(LOCAL_ADDRESS);
            ports.put(
                    "socket:[" + fields.get(INODE) + "]",
                    Integer.parseInt(address.substring(address.indexOf(':') + 1), HEXADECIMAL));
        }
    }

    /** Returns the open files of a process, or none if it has exited. PostgreSQL backends can exit at any time. */
    private static List<String> openFiles(long pid) throws IOException {
        Path directory = Path.of("/proc/" + pid + "/fd");
        List<String> targets = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            files.forEach(file -> targets.add(target(file)));
        } catch (IOException | DirectoryIteratorException e) {
            if (Files.exists(directory)) {
                throw e;
            }
        }
        return targets;
    }

    /** Returns the target of a file descriptor link, or an empty string if the descriptor has been closed. */
    private static String target(Path file) {
        try {
            return Files.readSymbolicLink(file).toString();
        } catch (IOException gone) {
            return "";
        }
    }
}
