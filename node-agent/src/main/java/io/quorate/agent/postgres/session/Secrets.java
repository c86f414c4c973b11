package io.quorate.agent.postgres.session;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.nio.file.Path;

/** The passwords of the cluster, each in a file of its own, on one line. */
public final class Secrets {
    /** With which some editors begin a file in UTF-8. */
    private static final String MARK = "\uFEFF";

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

    /** For PGPASSFILE: the replication role's password, wherever it connects to. */
    public String passFile() throws OperationFailed {
        String password = replicationPassword().replace("\\", "\\\\").replace(":", "\\:");
        return "*:*:*:" + UpstreamConfig.REPLICATION_ROLE + ":" + password + "\n";
    }

    private String read(String name) throws OperationFailed {
        Path file = directory.resolve(name);
        try {
            String text = RawText.readable(RawText.read(file));
            String password = (text.startsWith(MARK) ? text.substring(MARK.length()) : text).strip();
            if (password.indexOf('\0') >= 0) {
                throw new OperationFailed("password file " + file + " is not text in UTF-8 (in UTF-16?): save it so");
            }
            if (password.isEmpty() || password.lines().count() != 1) {
                throw new OperationFailed("password file " + file + ": expected one line that is not blank");
            }
            return password;
        } catch (IOException e) {
            throw new OperationFailed(
                    "password file " + file + " cannot be read (every node needs the same one, mode 0600)", e);
        }
    }
}
