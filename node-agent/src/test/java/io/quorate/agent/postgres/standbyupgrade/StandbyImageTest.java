package io.quorate.agent.postgres.standbyupgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StandbyImageTest {
    private static final int PAGE = 32;
    private static final String OLD = "base/1/16384";
    private static final String NEW = "base/7/20000";
    private static final ImageHeader HEADER =
            new ImageHeader(1, 2, new WalPosition(new Timeline(2), new Lsn(40)), Map.of("5", "6"));

    @TempDir
    Path root;

    private int unpacked;

    @BeforeEach
    void upgradePrimary() throws IOException {
        write("new/global/pg_control", "control");
        write("new/base/7/1259", "catalog");
        link("", pages("ab"));
        write("standby/" + OLD, pages("AB"));
    }

    @Test
    void catalogs_are_copied_and_a_renamed_relation_is_linked_with_the_standbys_own_maps() throws IOException {
        link(".1", pages("c"));
        link("_fsm", "primary's map");
        write("standby/" + OLD + ".1", pages("C"));
        write("standby/" + OLD + "_vm", "standby's map");

        Path fresh = unpack(image());

        for (String suffix : List.of("", ".1", "_vm")) {
            assertThat(Files.isSameFile(fresh.resolve(NEW + suffix), root.resolve("standby/" + OLD + suffix)))
                    .isTrue();
        }
        assertThat(fresh.resolve(NEW + "_fsm")).doesNotExist();
        assertThat(fresh.resolve("base/7/1259")).hasContent("catalog");
        assertThat(fresh.resolve(ImageUnpacker.CONTROL)).doesNotExist();
    }

    @Test
    void sizes_may_differ_only_by_pages_that_were_never_used() throws IOException {
        link(".1", pages("\0"));
        byte[] image = image();
        for (String accepted : List.of("AB", "AB\0\0\0")) {
            write("standby/" + OLD, pages(accepted));
            assertThat(unpack(image).resolve(NEW)).exists();
        }
        for (String rejected : List.of("A", "ABCD")) {
            write("standby/" + OLD, pages(rejected));
            assertThatThrownBy(() -> unpack(image)).hasMessageContaining("but 96 on the primary");
        }
        Files.delete(root.resolve("standby/" + OLD));
        assertThatThrownBy(() -> unpack(image)).hasMessageContaining("is missing");
    }

    @Test
    void an_unlogged_relation_has_only_its_initialization_fork() throws IOException {
        write("new/" + NEW + "_init", "init");

        Path fresh = unpack(image());

        assertThat(fresh.resolve(NEW)).doesNotExist();
        assertThat(fresh.resolve(NEW + "_init")).hasContent("init");
    }

    @Test
    void a_relation_that_was_modified_after_the_shutdown_is_copied() throws IOException {
        write("old/" + OLD, pages("xy"));

        assertThat(unpack(image()).resolve(NEW)).hasContent(pages("xy"));
    }

    @Test
    void a_path_outside_the_data_directory_is_rejected() throws IOException {
        String image = new String(image(), StandardCharsets.ISO_8859_1);
        Map.of("base/7/1259", "../escaping", "global", "a/../b", OLD, "../old/16384", NEW, "base/7/2\n000")
                .forEach((path, wrong) -> assertThatThrownBy(
                                () -> unpack(image.replace(path, wrong).getBytes(StandardCharsets.ISO_8859_1)))
                        .hasMessageMatching("invalid (path|relation) .*"));
        assertThatThrownBy(() -> ImageFormat.resolve(root, root + "/absolute")).hasMessageContaining("a relative path");
        assertThat(root.resolve("escaping")).doesNotExist();
    }

    @Test
    void every_damaged_or_truncated_image_is_rejected_and_leaves_the_old_data_unchanged() throws IOException {
        byte[] image = image();
        Random random = new Random(1);
        for (int i = 0; i < image.length; i++) {
            byte[] damaged = image.clone();
            damaged[i] = (byte) (damaged[i] + 1 + random.nextInt(255));
            for (byte[] wrong : List.of(damaged, Arrays.copyOf(image, i))) {
                assertThatThrownBy(() -> unpack(wrong)).as("byte " + i).isInstanceOf(IOException.class);
            }
        }
        assertThat(root.resolve("standby/" + OLD)).hasContent(pages("AB"));
    }

    private static String pages(String letters) {
        return letters.replaceAll("(.)", "$1".repeat(PAGE));
    }

    private void write(String path, String content) throws IOException {
        Files.createDirectories(root.resolve(path).getParent());
        Files.writeString(root.resolve(path), content);
    }

    private void link(String suffix, String content) throws IOException {
        write("old/" + OLD + suffix, content);
        Path link = Files.createLink(root.resolve("new/" + NEW + suffix), root.resolve("old/" + OLD + suffix));
        Files.setLastModifiedTime(link, FileTime.fromMillis(0));
    }

    private SpaceLimit space() {
        return new SpaceLimit(new ReservedSpace(root, 0));
    }

    private byte[] image() throws IOException {
        LinkOrigins origins = new LinkOrigins(root.resolve("old"), root.resolve("inodes"));
        new ImageWriter(root.resolve("new"), root.resolve("image"), origins, FileTime.fromMillis(0), PAGE, space())
                .write(HEADER);
        return Files.readAllBytes(root.resolve("image"));
    }

    private Path unpack(byte[] image) throws IOException {
        Path fresh = Files.createDirectory(root.resolve("fresh" + unpacked++));
        var _ = new ImageUnpacker(new ByteArrayInputStream(image), root.resolve("standby"), fresh, space())
                .unpack(PAGE);
        return fresh;
    }
}
