package io.quorate.agent.feature.upgrade.check;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class UpgradeFindingsTest {
    @Test
    void findings_of_many_databases_are_abbreviated_without_displacing_a_more_serious_one() {
        UpgradeFindings found = new UpgradeFindings();
        for (int i = 0; i < 10_000; i++) {
            found.warning("unlogged tables in database " + i);
        }
        found.severe("a collation has changed");
        found.obstacle("a library is missing");

        var result = found.result();

        assertThat(result.obstacles()).containsExactly("a library is missing");
        assertThat(result.warnings()).hasSize(502);
        assertThat(result.warnings().get(0).isSevere()).isTrue();
        assertThat(result.warnings().get(501).text()).startsWith("9500 more warnings are not shown");
    }
}
