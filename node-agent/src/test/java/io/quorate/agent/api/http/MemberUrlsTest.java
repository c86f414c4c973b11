package io.quorate.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import org.junit.jupiter.api.Test;

class MemberUrlsTest {
    private static final NodeId SELF = new NodeId("n1");

    private static boolean leadsTo(String node, String host, String url) {
        return MemberUrls.leadsTo(
                new Member(new NodeId(node), MemberKind.DATA, host + ":7400", host + ":7401", host + ":5432", 50, 1),
                url,
                SELF);
    }

    @Test
    void a_loopback_url_is_passed_on_only_for_a_node_on_this_host() {
        assertThat(leadsTo("n2", "db2", "https://db2:8008")).isTrue();
        assertThat(leadsTo("n2", "db2", "http://127.0.0.1:8008")).isFalse();
        assertThat(leadsTo("n2", "db2", "https://[::1]:8008")).isFalse();
        assertThat(leadsTo("n2", "127.0.0.2", "http://127.0.0.2:8008")).isTrue();
        assertThat(leadsTo("n1", "db1", "http://127.0.0.1:8008")).isTrue();
    }
}
