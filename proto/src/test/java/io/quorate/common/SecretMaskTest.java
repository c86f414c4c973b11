package io.quorate.common;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SecretMaskTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "reset primary_conninfo = 'user=r password='zq7 zq7' host=db1' (ALTER SYSTEM)",
                "primary_conninfo = 'password=''zq7 zq7'' host=db1'",
                "password = 'a\\' zq7' sslpassword=a\\ zq7",
                "+ AWS_SECRET_ACCESS_KEY=zq7 upload --repo1-cipher-pass=zq7 --api-token zq7",
                "curl -H 'Authorization: Bearer zq7' -H 'X-Vault-Token: zq7' https://a:zq7@zq7@b/c?sig=zq7",
                "{\"password\": \"zq7 zq7\"}",
                "+ curl -u ann:zq7",
                "radiussecrets=\"zq7 zq7\",\"zq7 zq7\"",
                "DETAIL:  The failed archive command was: upload | send zq7",
                "STATEMENT:  SELECT f(\n\t'zq7')",
                "LOG:  command \"echo \"zq7\"\" failed",
                "WARNING:  archive_cleanup_command \"clean zq7\": child process exited",
                "LOG:  syntax error in file \"a\" line 1, near token \"zq7\"",
                "invalid value for parameter \"app.pin\": \"zq7\"",
                "invalid connection string syntax: missing \"=\" after \"zq7\"",
                "authentication option not in name=value format: zq7"
            })
    void a_problem_never_contains_a_quoted_secret(String text) {
        String masked = ProblemCode.SETTING_REVERTED.remark(text + "\nnext").text();

        assertThat(masked).doesNotContain("zq7").endsWith("\nnext").isEqualTo(SecretMask.text(masked));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "password authentication failed for user \"app\"",
                "/etc/replication.password: No such file",
                "passfile=/a/b ssl_key_file='/a/b.key' password_encryption=md5 http://db1:8008/a@b",
                "invalid value for parameter \"work_mem\": \"much\""
            })
    void other_messages_are_unchanged(String text) {
        assertThat(SecretMask.text(text)).isEqualTo(text);
    }

    @ParameterizedTest
    @CsvSource({
        "Archive_Command, upload 1234 %p, upload (hidden)",
        "restore_command, A=b fetch, (hidden)",
        "standby.restore_command, off, off",
        "primary_conninfo, host=a b, (hidden)",
        "app.pin, 1234, (hidden)",
        "app.debug, on, on",
        "work_mem, 4096, 4096",
        "backup.stanza, demo, demo"
    })
    void a_value_needs_no_label_to_be_masked(String name, String value, String shown) {
        assertThat(SecretMask.value(name, value)).isEqualTo(shown);
    }

    @Test
    void rules_statements_and_repeated_arguments_are_masked() {
        assertThat(SecretMask.rule("host all all all ldap ldapbindpasswd=a b"))
                .endsWith("ldap ldapbindpasswd=(hidden)");
        assertThat(SecretMask.statement("SELECT encrypt($1, $$a$$, 'b')")).isEqualTo("SELECT encrypt($1, (hidden)");
        assertThat(SecretMask.output("fetch -p 'one two' /wal %f", "fetch: one two cannot read /wal"))
                .isEqualTo("fetch: (hidden) cannot read /wal");
    }
}
