package io.quorate.client.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HbaOrderTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            host all all 10.0.0.0/8 md5            | host all bob all reject                | 0 | is placed before
            host all all 10.0.0.0 255.0.0.0 md5    | host all all 10.1.2.3/32 reject        | 0 | is placed before
            host app app 10.0.0.0/24 md5           | hostnossl all all all reject           | 0 | is placed before
            host all +staff ::/0 md5               | host all bob ::1/128 reject            | 0 | is placed before
            host all bob all md5                   | host all bob all reject # left         | 0 | is placed before
            local all all peer                     | local shop, hr bob reject              | 0 | is placed before
            host app app 10.0.0.5/32 md5           | host all all 10.0.0.0/8 reject         | 1 | does not reject
            host all all all md5                   | host all all all reject                | 1 | has no effect
            host all all 10.0.0.0/8 md5            | hostssl app app 10.1.0.0/16 cert       | 1 | has no effect
            host app app all md5                   | host all all all reject                | 1 | ''
            host all all 10.0.0.0/8 md5            | host all all 192.168.0.0/16 reject     | 1 | ''
            hostssl all all all md5                | hostnossl all all all reject           | 1 | ''
            host all all all md5                   | host replication bob all reject        | 1 | ''
            host all all all md5                   | local all bob reject                   | 1 | ''
            local all all reject                   | local all report peer                  | 0 | ''
            """)
    void a_new_rule_is_placed_where_it_takes_effect_or_gets_a_warning(
            String existing, String added, int position, String remark) {
        List<String> lines = new ArrayList<>(List.of(existing));

        assertThat(HbaOrder.position(lines, added)).isEqualTo(position);

        lines.add(position, added);
        assertThat(HbaOrder.remark(lines, position).isEmpty()).isEqualTo(remark.isEmpty());
        assertThat(HbaOrder.remark(lines, position).orElse("")).contains(remark);
    }

    @Test
    void any_text_gets_a_position() {
        List<String> pieces = List.of(
                "host ",
                "local ",
                "all ",
                "reject",
                "\"",
                ",",
                "#",
                " ",
                "10.0.0.0",
                "::",
                "/",
                "0 ",
                "999 ",
                "+",
                "x");
        Random random = new Random(42);
        List<String> lines = new ArrayList<>(List.of("host all all 10.0.0.0/8 md5"));
        for (int i = 0; i < 3000; i++) {
            StringBuilder line = new StringBuilder(random.nextBoolean() ? "host all all " : "");
            random.ints(random.nextInt(8), 0, pieces.size()).forEach(at -> line.append(pieces.get(at)));
            String added = line + " reject";
            int position = HbaOrder.position(lines, added);
            assertThat(position).as(added).isBetween(0, 1);
            lines.add(position, added);
            HbaOrder.remark(lines, position)
                    .ifPresent(remark -> assertThat(remark).contains(added));
            lines.remove(position);
        }
    }

    @Test
    void a_remark_has_no_password_of_another_rule() {
        assertThat(HbaOrder.remark(List.of("host all bob all reject", "host all all all ldap ldapbindpasswd=zq7"), 0)
                        .orElseThrow())
                .doesNotContain("zq7");
    }
}
