package io.quorate.client.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Statuses;
import io.quorate.client.output.Golden;
import io.quorate.proto.v1.ClusterStatus;
import java.io.IOException;
import java.util.Optional;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.postgresql.Driver;

class ConnectionUriTest {
    private static final String SPECIAL_CHARACTERS = "a b+c%&=@/:?ü";

    /** A cluster in which n2 has an IPv6 address and n3 is a witness. */
    private static final ClusterStatus MIXED = Statuses.healthy()
            .setMembers(
                    1,
                    Statuses.changeRecord(
                            Statuses.standby("n2"), record -> record.setPostgresAddress("[fd00::2]:5433")))
            .setMembers(2, Statuses.witness("n3"))
            .build();

    private static ConnectionUri uri(String database, String user, boolean isReadOnly) {
        return new ConnectionUri(Optional.of(database), Optional.of(user), isReadOnly);
    }

    @Test
    void every_form_matches_the_golden_file() throws IOException {
        ConnectionUri plain = new ConnectionUri(Optional.empty(), Optional.empty(), false);
        ConnectionUri reading = uri("shop", "app", true);
        ConnectionUri strange = uri(SPECIAL_CHARACTERS, SPECIAL_CHARACTERS, false);

        Golden.check(
                "uri.txt",
                String.join(
                        "\n",
                        plain.libpq(Statuses.healthy().build()),
                        plain.jdbc(Statuses.healthy().build()),
                        reading.libpq(MIXED),
                        reading.jdbc(MIXED),
                        strange.libpq(MIXED),
                        strange.jdbc(MIXED),
                        ""));
        Golden.check("uri.json", ConnectionUri.json(MIXED, plain.libpq(MIXED)));
    }

    @Test
    void the_jdbc_driver_parses_the_intended_values() {
        Properties read = Driver.parseURL(
                uri(SPECIAL_CHARACTERS, SPECIAL_CHARACTERS, false).jdbc(MIXED), null);

        assertThat(read).isNotNull();
        assertThat(read.getProperty("PGHOST")).isEqualTo("10.0.0.1,[fd00::2]");
        assertThat(read.getProperty("PGPORT")).isEqualTo("5432,5433");
        assertThat(read.getProperty("PGDBNAME")).isEqualTo(SPECIAL_CHARACTERS);
        assertThat(read.getProperty("user")).isEqualTo(SPECIAL_CHARACTERS);
        assertThat(read.getProperty("targetServerType")).isEqualTo("primary");
        assertThat(read.getProperty("connectTimeout")).isEqualTo("5");
        assertThat(read.getProperty("tcpKeepAlive")).isEqualTo("true");
    }

    @Test
    void pgjdbc_does_not_always_spend_its_timeout_on_the_same_lost_host() {
        var status = Statuses.healthy();

        assertThat(new ConnectionUri(Optional.empty(), Optional.empty(), false).jdbc(status.build()))
                .contains("targetServerType=primary&loadBalanceHosts=true");
    }
}
