package io.quorate.agent.app.cli;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.RawText;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.pki.CertificateAuthority;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Creates password files that only their owner can read. Each file is written atomically, and an existing file is never
 * replaced.
 */
final class NewSecrets {
    private static final String ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    private static final int LENGTH = 32;
    private static final Set<PosixFilePermission> DIRECTORY_MODE = PosixFilePermissions.fromString("rwx------");
    private static final Set<PosixFilePermission> FILE_MODE = PosixFilePermissions.fromString("rw-------");

    private final Path directory;
    private final SecureRandom random = new SecureRandom();

    private NewSecrets(Path directory) {
        this.directory = directory;
    }

    /**
     * Thrown when an existing file or directory prevents the operation and the operator has to resolve the conflict.
     */
    static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1L;

        RefusedException(String message) {
            super(message);
        }
    }

    /**
     * Opens the secrets directory, and creates it if it does not exist.
     *
     * @param option the option that names the directory, for error messages
     */
    static NewSecrets in(Path directory, String option) throws IOException, RefusedException {
        if (!Files.exists(directory)) {
            Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(DIRECTORY_MODE));
        } else if (!Files.isDirectory(directory)) {
            throw new RefusedException(
                    "invalid value \"" + directory + "\" for " + option + ": expected a directory, but this is a file");
        }
        Set<PosixFilePermission> mode = Files.getPosixFilePermissions(directory);
        if (!DIRECTORY_MODE.containsAll(mode)) {
            if (!isEmpty(directory)) {
                // Do not change the mode of a directory that is in use. It could be a home directory or /etc.
                throw new RefusedException(option + ": directory \"" + directory + "\" has mode "
                        + PosixFilePermissions.toString(mode) + ", expected 0700. Run 'chmod 700 " + directory
                        + "', or specify a new or empty directory");
            }
            Files.setPosixFilePermissions(directory, DIRECTORY_MODE);
        }
        return new NewSecrets(directory);
    }

    private static boolean isEmpty(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.findAny().isEmpty();
        }
    }

    /** Creates a password file unless it exists. Returns a status message that does not contain the password. */
    String createPassword(String name) throws IOException, RefusedException {
        Path file = directory.resolve(name);
        if (Files.exists(file)) {
            if (RawText.read(file).isBlank()) {
                throw new RefusedException("password file \"" + file
                        + "\" is empty: remove it and run this command again to create a new one");
            }
            return "kept existing file " + file;
        }
        Path unfinished = directory.resolve(name + ".unfinished");
        Files.deleteIfExists(unfinished);
        try (FileChannel channel = FileChannel.open(
                unfinished,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(FILE_MODE))) {
            channel.write(ByteBuffer.wrap(password().getBytes(StandardCharsets.US_ASCII)));
            channel.force(true);
        }
        Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
        return "created " + file;
    }

    /**
     * Stores one of the cluster's secrets unless the file already exists, and returns a status message.
     *
     * @throws RefusedException if the file exists with different content, which is never overwritten
     */
    String store(String name, byte[] content) throws IOException, RefusedException {
        Path file = directory.resolve(name);
        requireSame(file, content);
        if (Files.exists(file)) {
            return "kept existing file " + file;
        }
        DurableFiles.secretsOfAgent().write(file, content);
        return "created " + file;
    }

    /**
     * Checks that the file either does not exist or has the given content.
     *
     * @throws RefusedException if the file has different content
     */
    static void requireSame(Path file, byte[] content) throws IOException, RefusedException {
        if (Files.exists(file) && !Arrays.equals(SmallFiles.readAllBytes(file), content)) {
            throw new RefusedException("file \"" + file
                    + "\" already exists and differs from the cluster's secret: move it to another directory");
        }
    }

    /**
     * Creates the cluster's certificate authority unless it exists, and returns a status message for each of its files.
     */
    List<String> createCertificateAuthority() throws IOException, RefusedException {
        if (CertificateAuthority.existsIn(directory)) {
            return List.of("kept existing file " + directory.resolve(CertificateAuthority.CERTIFICATES));
        }
        Path key = directory.resolve(CertificateAuthority.KEY);
        if (Files.exists(key)) {
            throw new RefusedException(
                    "CA key \"" + key + "\" exists, but " + CertificateAuthority.CERTIFICATES
                            + " is missing: copy that file from another node, or remove the key and run this command again to create a new certificate authority");
        }
        return CertificateAuthority.create(directory).stream()
                .map(file -> "created " + file)
                .toList();
    }

    private String password() {
        StringBuilder password = new StringBuilder();
        for (int i = 0; i < LENGTH; i++) {
            password.append(ALPHABET.charAt(random.nextInt(ALPHABET.length())));
        }
        return password.toString();
    }
}
