package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HbaIncludesTest {
    @Test
    void relative_name_list_files_become_absolute() {
        assertThat(moved("host @dbs app,@\"the staff\",@/etc/x all md5 # @y\r\n"))
                .isEqualTo(
                        "host @\"/srv/a \"\"b\"\"/dbs\" app,@\"/srv/a \"\"b\"\"/the staff\",@/etc/x all md5 # @y\r\n");
    }

    @Test
    void relative_includes_become_absolute() {
        assertThat(moved("""
                        include more.conf
                         include_dir\t"hba.d" # all
                        include_if_exists /x
                        host include b
                        """)).isEqualTo("""
                        include "/srv/a ""b""/more.conf"
                         include_dir\t"/srv/a ""b""/hba.d" # all
                        include_if_exists /x
                        host include b
                        """);
    }

    @Test
    void text_that_names_no_file_is_unchanged() {
        String text = "# a\\\n@b\nhost \"@dbs\" \"a\"\"b\" all\\\r\n include c @ x@y\n\n\u00fc \u0085 md5";

        assertThat(moved(text)).isEqualTo(text);
    }

    private static String moved(String text) {
        return HbaIncludes.movedFrom("/srv/a \"b\"", text);
    }
}
