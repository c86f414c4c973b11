package io.quorate.agent.feature.standbycluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerRulesTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "host all all all scram-sha-256|host all postgres 10.0.0.1/32 scram-sha-256|1",
                "host all all all md5|hostssl all all all md5|1",
                "hostssl all all all md5|hostssl all all all md5 clientcert=verify-full|1",
                "host all all all md5|host all all all scram-sha-256|1",
                "host all all all md5|host all +admins all reject;host all all all md5|1",
                "host all all all md5;host all a all reject|host all a all reject;host all all all md5|1",
                "host replication all all md5|host all all all md5|1",
                "local all all trust|local all all peer|1",
                "host all all all md5|host all all 0.0.0.0/0 md5|1",
                "host all all all scram-sha-256|host all all 0.0.0.0 0.0.0.0 md5;host all all :: :: md5|0",
                "hostssl a,b c 10.1.0.0/16 md5|host a all 10.0.0.0/8 md5;host b c all trust|0",
                "host all a all reject;host all all all md5|host all a all ldap;host all all all md5|0",
                "host all a all md5;host all a,b all trust|host all a all md5;host all a,b all trust|0",
                "host all all all reject;host all all all trust|local all all peer|0"
            })
    void finds_the_rules_that_admit_more_than_the_source(String own, String source, int count) {
        assertThat(rules(own).widerThan(rules(source))).hasSize(count);
        assertThat(rules(source).widerThan(rules(source))).isEmpty();
    }

    private static ServerRules rules(String text) {
        return ServerRules.of(List.of(text.split(";", -1)));
    }
}
