package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.format.HeapFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The files of one relation (PostgreSQL manual, "Database File Layout").
 *
 * @param first the first segment of the main fork
 */
record RelationFiles(Path first) {
    private static final Pattern NAME = Pattern.compile("([0-9]+)(_fsm|_vm)?(\\.[0-9]+)?");

    /** Returns the relation to which a file belongs by its name. An initialization fork is treated as a plain file. */
    static Optional<RelationFiles> containing(Path file) {
        Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
        return name.matches() ? Optional.of(new RelationFiles(file.resolveSibling(name.group(1)))) : Optional.empty();
    }

    Path file(String suffix) {
        return first.resolveSibling(first.getFileName() + suffix);
    }

    boolean isUnlogged() throws IOException {
        return DataDirectoryProbe.exists(file("_init"));
    }

    /** Returns the suffixes of the existing segments of the main fork, the free space map and the visibility map. */
    List<String> suffixes() throws IOException {
        List<String> all = new ArrayList<>(segments(""));
        all.addAll(segments("_fsm"));
        all.addAll(segments("_vm"));
        return all;
    }

    private List<String> segments(String fork) throws IOException {
        List<String> found = new ArrayList<>();
        for (String next = fork; DataDirectoryProbe.exists(file(next)); next = fork + "." + found.size()) {
            found.add(next);
        }
        return found;
    }

    /** Returns the size of the main fork. */
    long bytes() throws IOException {
        long bytes = 0;
        for (String segment : segments("")) {
            bytes += Files.size(file(segment));
        }
        return bytes;
    }

    /**
     * Returns the size of the main fork without the pages at its end that have never been used. PostgreSQL extends a
     * relation without writing WAL, so a primary and its standby can differ by such pages.
     */
    long usedBytes(int pageBytes) throws IOException {
        long used = bytes();
        List<String> segments = segments("");
        byte[] header = new byte[HeapFiles.PAGE_HEADER_BYTES];
        for (int i = segments.size() - 1; i >= 0; i--) {
            try (RandomAccessFile segment =
                    new RandomAccessFile(file(segments.get(i)).toFile(), "r")) {
                for (long page = segment.length() - pageBytes; page >= 0; page -= pageBytes) {
                    segment.seek(page);
                    segment.readFully(header);
                    if (HeapFiles.isUsedPage(header)) {
                        return used;
                    }
                    used -= pageBytes;
                }
            }
        }
        return used;
    }

    boolean isModifiedAfter(FileTime time) throws IOException {
        for (String segment : segments("")) {
            if (Files.getLastModifiedTime(file(segment)).compareTo(time) > 0) {
                return true;
            }
        }
        return false;
    }
}
