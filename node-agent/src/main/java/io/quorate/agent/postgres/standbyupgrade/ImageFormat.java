package io.quorate.agent.postgres.standbyupgrade;

import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Defines the format of a standby image: an {@link ImageHeader}, the entries, {@link #END}, and the CRC-32C of all
 * preceding bytes. An entry begins with its type and its path in the new data directory. Values are encoded as by
 * {@link java.io.DataOutput}.
 */
final class ImageFormat {
    /** Identifies this version of the format. A standby that finds another value is cloned. */
    static final String MAGIC = "quorate standby image 1";

    static final int END = 0;

    /** A directory, which precedes its contents. */
    static final int DIRECTORY = 1;

    /** A file, followed by whether its group may read it, its length and its content. */
    static final int FILE = 2;

    /** A relation that the standby already has, followed by its old path, its size and its size without empty pages. */
    static final int RELATION = 3;

    static final String TABLESPACES = "pg_tblspc";
    static final int BUFFER_BYTES = 1 << 16;

    private static final Pattern RELATION_PATH =
            Pattern.compile("(global|(base|pg_tblspc/[0-9]+/PG_[0-9]+_[0-9]+)/[0-9]+)/[0-9]+");

    private ImageFormat() {}

    /** Resolves a path that another node has sent, and rejects it unless it names a file below the directory. */
    static Path resolve(Path directory, String path) throws IOException {
        for (String part : path.split("/", -1)) {
            if (part.isEmpty()
                    || part.equals(".")
                    || part.equals("..")
                    || part.chars().anyMatch(Character::isISOControl)) {
                throw invalid("path", path, "a relative path inside the data directory");
            }
        }
        try {
            return directory.resolve(path);
        } catch (InvalidPathException e) {
            throw invalid("path", path, "a name that the agent's locale can encode");
        }
    }

    /** Resolves the path of the first segment of a relation's main fork, and rejects any other path. */
    static Path resolveRelation(Path directory, String path) throws IOException {
        if (!RELATION_PATH.matcher(path).matches()) {
            throw invalid("relation", path, "a path such as base/5/16384");
        }
        return directory.resolve(path);
    }

    static IOException invalid(String name, Object value, String expected) {
        String text = value.toString().replaceAll("[^ -~]", "?");
        return new IOException("invalid " + name + " \"" + text.substring(0, Math.min(text.length(), 200))
                + "\" in the standby image: expected " + expected);
    }
}
