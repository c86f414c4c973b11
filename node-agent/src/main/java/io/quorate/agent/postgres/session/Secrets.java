package io.quorate.agent.postgres.session;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.nio.file.Path;

/** Reads the cluster's passwords. Each password is stored in its own file, on one line. */
public final class Secrets {
    /** The byte order mark that some editors write at the start of a UTF-8 file. */
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private final Path directory;

    public Secrets(Path directory) {
        this.directory = directory;
    }

    public String replicationPassword() throws OperationFailed {
        return read("replication.password");
    }

    public String applicationPassword() throws OperationFailed {
        return read("application.password");
    }

    /**
     * Returns the content for PGPASSFILE: the password of the replication role, valid for any host, port and database.
     */
    public String passFile() throws OperationFailed {
        String password = replicationPassword().replace("\\", "\\\\").replace(":", "\\:");
        return "*:*:*:" + UpstreamConfig.REPLICATION_ROLE + ":" + password + "\n";
    }

    private String read(String name) throws OperationFailed {
        Path file = directory.resolve(name);
        try {
            String text = RawText.readable(RawText.read(file));
            String password =
                    (text.startsWith(BYTE_ORDER_MARK) ? text.substring(BYTE_ORDER_MARK.length()) : text).strip();
            if (password.indexOf('\0') >= 0) {
                throw new OperationFailed(
                        "password file " + file + " is not UTF-8 text (it may be UTF-16); save it as UTF-8");
            }
            if (password.isEmpty() || password.lines().count() != 1) {
                throw new OperationFailed("invalid password file " + file + ": expected exactly one non-blank line");
            }
            return password;
        } catch (IOException e) {
            throw new OperationFailed(
                    "could not read password file " + file + " (every node needs the same file, with mode 0600)", e);
        }
    }
}
