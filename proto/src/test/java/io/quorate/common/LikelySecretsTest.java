package io.quorate.common;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LikelySecretsTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "PGPASSWORD=x psql",
                "gpg --passphrase x -c %p",
                "tool --api-key=x %p",
                "tool --storage-key x %p",
                "sshpass -p x scp %p backup:",
                "curl -u ann:x -T %p https://backup",
                "curl -H 'Authorization: Bearer x' https://backup",
                "s3://ann:x@backup/%f",
                "host=db password = x"
            })
    void commands_with_a_secret_are_detected(String command) {
        assertThat(LikelySecrets.isParameter("archive_command", command)).isTrue();
    }

    /** A false positive would leave the next primary without an archive_command. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "pgbackrest --stanza=main archive-push %p",
                "barman-wal-archive backup main %p",
                "test ! -f /keys/%f && cp %p /keys/%f",
                "rsync -e 'ssh -i /etc/backup-key -o StrictHostKeyChecking=no -o PasswordAuthentication=no' %p backup:/wal/%f",
                "AWS_SHARED_CREDENTIALS_FILE=/etc/aws wal-g wal-push %p",
                "gpg --passphrase-file /etc/phrase -c %p"
            })
    void commands_without_a_secret_become_cluster_wide(String command) {
        assertThat(LikelySecrets.isParameter("archive_command", command)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"credcheck.password_min_length", "tcp_keepalives_idle"})
    void numbers_that_are_not_secrets_become_cluster_wide(String name) {
        assertThat(LikelySecrets.isParameter(name, "12")).isFalse();
    }
}
