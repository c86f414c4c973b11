package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps the node's rules for clients in the pg_hba.conf of the data directory. The managed server never reads that file, but
 * clones, backups, copies and a detached server take their rules from it. A file of the operator's is not changed.
 */
public final class DataDirectoryRules {
    public static final String NAME = "pg_hba.conf";

    private static final SealedText SEAL = new SealedText(
            "# The rules of a Quorate node, for copies of its data. Quorate updates this file unless you edit it.");

    private final ServerContext context;
    private final Path file;

    public DataDirectoryRules(ServerContext context) {
        this.context = context;
        this.file = context.files().data().resolve(NAME);
    }

    /** Returns true if Quorate has written the file, and the operator has not edited it. */
    public static boolean isGenerated(Path file) throws IOException {
        return Files.isReadable(file) && SEAL.isIntact(RawText.read(file));
    }

    /** Returns the number of lines of a generated file that precede the node's own rules. */
    public static int linesBeforeOwnRules(Path file) throws IOException {
        return HbaText.linesBeforeUsers(RawText.read(file));
    }

    static String ownRules(Path file) throws IOException {
        return ConfigText.lines(RawText.read(file)).stream()
                .skip(linesBeforeOwnRules(file))
                .collect(Collectors.joining());
    }

    /** Brings the file up to date. The file that a clone has brought from a source is saved beside it. */
    public void update() throws IOException, OperationFailed {
        String own = context.userFiles().hbaLines();
        String text = text();
        boolean exists = Files.exists(file);
        if (exists && !isOurs()) {
            if (!context.cluster().isFollowing() || !HbaText.areFromSource(own)) {
                return;
            }
            write(file.resolveSibling(NAME + ".source"), RawText.read(file));
        }
        // Data without the file, as on Debian, needs it only for rules that the cluster-wide settings do not have.
        boolean isNeeded = exists
                ? !RawText.read(file).equals(text)
                : !HbaText.isUneditedDefault(own)
                        && !ConfigText.lines(text)
                                .subList(0, HbaText.linesBeforeUsers(text))
                                .containsAll(HbaText.CLOSED);
        if (isNeeded) {
            write(file, text);
        }
    }

    /** Returns true if the file is generated, or is the one with which Quorate has created the data directory. */
    public boolean isOurs() throws IOException {
        return isGenerated(file)
                || (Files.isReadable(file) && RawText.read(file).equals(HbaText.DEFAULT_LINES));
    }

    /** Returns the raw text that the file should have. */
    public String text() throws IOException, OperationFailed {
        String rules = new ClientRules(context.settings(), context.files(), context.userFiles()).standalone();
        return rules.equals(HbaText.DEFAULT_LINES) ? rules : SEAL.seal(rules);
    }

    private void write(Path target, String text) throws IOException {
        // A backup tool may rely on group access.
        Set<PosixFilePermission> mode = Files.getPosixFilePermissions(target.resolveSibling("PG_VERSION"));
        context.writer().write(target, RawText.bytes(text));
        Files.setPosixFilePermissions(target, mode);
    }
}
