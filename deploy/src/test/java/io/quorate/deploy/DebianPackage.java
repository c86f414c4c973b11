package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** A Debian package built by {@code mvn package}, unpacked without Debian tools. See deb(5) for the format. */
record DebianPackage(Path control, Path data) {
    private static final String MAGIC = "!<arch>\n";
    private static final int HEADER = 60;

    /**
     * Unpacks a package.
     *
     * @param folder the directory that receives the archive members
     */
    static DebianPackage unpack(Path file, Path folder) throws IOException {
        byte[] archive = Files.readAllBytes(file);
        assertThat(new String(archive, 0, MAGIC.length(), StandardCharsets.US_ASCII))
                .isEqualTo(MAGIC);
        int at = MAGIC.length();
        while (at < archive.length) {
            String header = new String(archive, at, HEADER, StandardCharsets.US_ASCII);
            String name = header.substring(0, 16).strip().replace("/", "");
            int size = Integer.parseInt(header.substring(48, 58).strip());
            int start = at + HEADER;
            Files.write(folder.resolve(name), Arrays.copyOfRange(archive, start, start + size));
            // Each archive member starts at an even offset.
            at = start + size + size % 2;
        }
        return new DebianPackage(unpackTar(folder, "control"), unpackTar(folder, "data"));
    }

    private static Path unpackTar(Path folder, String part) throws IOException {
        Path target = Files.createDirectory(folder.resolve(part));
        tar("-xzf", folder.resolve(part + ".tar.gz"), "-C", target);
        return target;
    }

    /** Returns the mode, owner, group and path of every file that the package installs. */
    List<String> listing() {
        return tar("--numeric-owner", "-tvzf", data.resolveSibling("data.tar.gz"))
                .lines()
                .map(line -> line.split(" +", 6))
                .map(fields -> fields[0] + " " + fields[1] + " " + fields[5])
                .toList();
    }

    private static String tar(Object... arguments) {
        List<String> command = new java.util.ArrayList<>(List.of("tar"));
        Arrays.stream(arguments).map(String::valueOf).forEach(command::add);
        CommandRun run = CommandRun.of(Map.of(), command);
        assertThat(run.exitCode()).as(run.output()).isZero();
        return run.output();
    }
}
