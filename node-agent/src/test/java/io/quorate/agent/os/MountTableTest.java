package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class MountTableTest {
    private static final String ROOT = "28 1 254:0 / / rw,relatime shared:1 - ext4 /dev/vda rw\n";

    @Test
    void a_path_belongs_to_the_deepest_mount_even_on_the_same_device() {
        MountTable table = MountTable.parse("30 28 254:0 /srv/disk /mnt/ts rw - ext4 /dev/vda rw\n" + ROOT);
        assertThat(table.pointOf("/mnt/ts/a")).isEqualTo("/mnt/ts");
        assertThat(table.pointOf("/mnt/ts2")).isEqualTo("/");
        assertThat(table.isMounted("/mnt/ts")).isTrue();
        assertThat(table.isMounted("/mnt/ts/a")).isFalse();
    }

    @Test
    void a_mount_below_a_later_one_is_hidden() {
        MountTable table =
                MountTable.parse(ROOT + "31 28 8:1 / /mnt rw - xfs a rw\n30 28 8:2 / /mnt/ts rw - xfs b rw\n");
        assertThat(table.isMounted("/mnt/ts")).isFalse();
        assertThat(table.pointOf("/mnt/ts")).isEqualTo("/mnt");
    }

    @Test
    void an_autofs_trigger_is_not_the_volume() {
        String trigger = ROOT + "30 28 0:40 / /mnt/ts rw shared:7 - autofs systemd-1 rw\n";
        assertThat(MountTable.parse(trigger).isMounted("/mnt/ts")).isFalse();
        assertThat(MountTable.parse(trigger + "31 30 8:1 / /mnt/ts rw - xfs a rw\n")
                        .isMounted("/mnt/ts"))
                .isTrue();
    }

    @Test
    void a_chroot_has_no_line_for_its_root() throws IOException {
        MountTable table = MountTable.parse("30 28 8:1 / /mnt rw - xfs a rw\n");
        assertThat(table.isMounted("/")).isTrue();
        assertThat(table.isMounted("/mnt")).isTrue();
        assertThat(MountTable.read().isMounted("/proc")).isTrue();
    }

    @Test
    void fstab_names_the_mount_points_that_are_mounted_at_boot() {
        assertThat(MountTable.parseConfigured("""
                # /dev/a /old ext4 defaults 0 0
                UUID=1 / ext4 defaults 0 1
                /dev/b\t/mnt/a\\040b/  xfs nofail
                /dev/c /media/cd auto user,noauto 0 0
                /dev/d none swap sw 0 0
                /dev/e /short ext4
                """)).containsExactly("/", "/mnt/a b", "/short");
    }

    @Test
    void every_name_survives_the_escaping_of_the_kernel_and_damaged_input_is_tolerated() {
        Random random = new Random(1);
        String alphabet = "a0147 \t\n\\$-#é\u2028";
        for (int round = 0; round < 5000; round++) {
            String point = random.ints(1 + random.nextInt(8), 0, alphabet.length())
                    .mapToObj(index -> alphabet.substring(index, index + 1))
                    .collect(Collectors.joining("", "/", ""));
            String escaped = point.chars()
                    .mapToObj(code -> " \t\n\\".indexOf(code) < 0
                            ? Character.toString(code)
                            : String.format(Locale.ROOT, "\\%03o", code))
                    .collect(Collectors.joining());
            String text = ROOT + "30 28 8:1 / " + escaped + " rw - xfs a rw\n";
            assertThat(MountTable.parse(text).pointOf(point + "/x")).isEqualTo(point);

            StringBuilder damaged = new StringBuilder(text);
            damaged.setCharAt(random.nextInt(text.length()), "0283 \\/\n".charAt(random.nextInt(8)));
            assertThat(MountTable.parse(damaged.toString()).pointOf(point)).startsWith("/");
            assertThat(MountTable.parseConfigured(damaged.toString())).allMatch(each -> each.startsWith("/"));
        }
    }
}
