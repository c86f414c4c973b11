package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A file system in an image file that can simulate a power loss, which discards all unflushed writes. It requires root
 * and loop devices.
 */
final class PowerlessDisk implements AutoCloseable {
    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(30);

    private final Path image;
    private final Path mount;

    private PowerlessDisk(Path image, Path mount) {
        this.image = image;
        this.mount = mount;
    }

    static PowerlessDisk in(Path directory) throws IOException {
        PowerlessDisk disk =
                new PowerlessDisk(directory.resolve("disk"), Files.createDirectories(directory.resolve("mount")));
        require("truncate", "-s", "64M", disk.image.toString());
        require("mkfs.ext4", "-q", "-F", disk.image.toString());
        disk.mount();
        return disk;
    }

    /** Moves a directory onto this disk, and leaves a symbolic link at its old path. */
    void moveOntoDisk(Path directory) throws IOException {
        Path here = mount.resolve(directory.getFileName());
        require("cp", "-a", directory.toString(), here.toString());
        require("sync", "-f", here.toString());
        Files.move(directory, directory.resolveSibling(directory.getFileName() + ".before"));
        Files.createSymbolicLink(directory, here);
    }

    /**
     * Makes every write fail from now on. ext4 supports the XFS shutdown request, and does not flush its journal then.
     */
    void losePower() {
        require("xfs_io", "-x", "-c", "shutdown", mount.toString());
    }

    /** Remounts the disk, as after a reboot. All files must be closed already, or be closed soon. */
    void restorePower() {
        unmount();
        // A mount namespace that was created meanwhile keeps the failed file system, which mount would reuse for the
        // same file.
        require("cp", image.toString(), image + ".copy");
        require("mv", image + ".copy", image.toString());
        mount();
    }

    private void mount() {
        require("mount", "-o", "loop", image.toString(), mount.toString());
    }

    private void unmount() {
        await().atMost(COMMAND_TIMEOUT)
                .untilAsserted(() -> assertThat(
                                run(List.of("umount", mount.toString())).output())
                        .isEmpty());
    }

    @Override
    public void close() {
        unmount();
    }

    private record CommandResult(boolean isDone, String output) {}

    private static void require(String... command) {
        CommandResult result = run(List.of(command));
        assertThat(result.isDone())
                .as("%s: %s", List.of(command), result.output())
                .isTrue();
    }

    private static CommandResult run(List<String> command) {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            boolean isOver = process.waitFor(COMMAND_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            return new CommandResult(isOver && process.exitValue() == 0, output);
        } catch (IOException e) {
            return new CommandResult(false, String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new CommandResult(false, "interrupted");
        }
    }
}
