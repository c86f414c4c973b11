package io.quorate.deploy.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.ServerAccount;
import io.quorate.deploy.page.Browser;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Keeps the status page open in a real browser during cluster failures. The screenshots in the manual come from this
 * test.
 */
@Tag("slow")
@Tag("monitoring")
@Requires(tools = "chromium")
class PageIT {
    private static final String NOTHING_LOST = "No commit that the synchronous standbys had confirmed was lost";

    @TempDir
    Path directory;

    @Test
    void the_page_follows_a_failover_a_lost_majority_and_the_crash_of_its_own_agent() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3));
                Browser browser = Browser.start(directory)) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String own = incident.standbys().get(0);
            String other = incident.standbys().get(1);
            browser.open(cluster.page(own));
            browser.awaitText("h1", incident.primary() + " accepts writes");
            browser.awaitText("#lease", "commits wait for 1 of " + own + ", " + other);
            browser.awaitText("#losses", "survives the loss of any one of: n1, n2, n3.");
            awaitRenewal(browser);
            browser.checkOnAllScreens("healthy");

            failOver(incident, browser);

            cluster.crash(other, "host");
            browser.awaitText("h1", "Cannot reach a majority");
            browser.awaitText("#problems", "majority of the voters");
            assertThat(browser.texts("header a")).containsExactlyInAnyOrder(incident.primary(), other);
            browser.checkOnAllScreens("no-majority");

            cluster.crash(own, "host");
            browser.awaitText("h1", "No response from " + own);
            assertThat(browser.text("#left")).doesNotContain(" s left");
            browser.checkOnAllScreens("no-answer");

            cluster.repair();
            browser.awaitText(
                    "h1",
                    cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT).primary().orElseThrow() + " accepts writes");
            assertThat(browser.consoleErrors()).isEmpty();
        }
    }

    private static void failOver(Incident incident, Browser browser) throws IOException, SQLException {
        LocalCluster cluster = incident.cluster();
        try (InsertLoad load = incident.load()) {
            incident.awaitRows("rows", load);
            cluster.crash(incident.primary(), "host");
            incident.awaitSuccessor(load);
        }
        String next = incident.nextHolder();
        browser.awaitText("h1", next + " accepts writes");
        browser.awaitText("header", incident.primary() + " → " + next);
        assertThat(browser.text("header")).contains(NOTHING_LOST).containsPattern(next + ", \\d+ s ago");
        assertThat(browser.text("#epochs li:first-child"))
                .contains("the lease of " + incident.primary() + " expired", NOTHING_LOST);
        assertThat(browser.text("#nodes")).contains(incident.primary() + " unknown unreachable");
        browser.await("the problems are those of clusterctl", () -> {
            List<String> reported = cluster.status().problems().stream()
                    .map(PageIT::withoutNumbers)
                    .toList();
            return !reported.isEmpty()
                    && reported.equals(browser.texts(".problem p:first-child").stream()
                            .map(text -> withoutNumbers(text.replaceFirst("^n\\d: ", "")))
                            .toList());
        });
        // Each bar shows the worst state of its ten seconds, and the time without a lease holder is shorter than the
        // polling interval.
        browser.await(
                "the last hour shows the failover",
                () -> browser.texts("#hour .key").stream().anyMatch(List.of("unknown", "no")::contains));
        browser.awaitText("#list", "granted the lease");
        int grant = browser.texts("summary").stream()
                .takeWhile(text -> !text.contains("granted the lease"))
                .toList()
                .size();
        browser.click("details:nth-child(" + (grant + 1) + ") summary");
        assertThat(browser.text("details[open]"))
                .contains("Rule C09: no node holds the lease", next + " made a promise, with WAL up to");
        browser.run("scrollTo(0, 0)");
        browser.checkOnAllScreens("failover");
    }

    @Tag("extended")
    @Test
    void shows_backups_and_pending_restarts_but_no_parameter_values() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3));
                Browser browser = Browser.start(directory)) {
            String primary =
                    cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT).primary().orElseThrow();
            browser.open(cluster.page(primary));
            Path repository = ServerAccount.newDirectory(cluster.directory);
            String stanza = "--stanza=page-" + ProcessHandle.current().pid();
            cluster.succeed("clusterctl", "backup", "setup", stanza, "--repository=" + repository);
            cluster.succeed("clusterctl", "--timeout=60", "settings", "set", "max_files_per_process=987");
            browser.awaitText("#restart", "max_files_per_process");
            browser.awaitText("#list", "changed the cluster-wide PostgreSQL settings");

            assertThat(cluster.status().problems()).anyMatch(problem -> problem.contains("987 after a restart"));
            assertThat(browser.text("#restart"))
                    .contains("clusterctl restart --pending")
                    .doesNotContain("archive_mode");
            assertThat(browser.run("return Promise.all(['now', 'events'].map(name => fetch(`ui/${name}.json`)"
                                    + ".then(answer => answer.text())))")
                            .toString())
                    .doesNotContain(" 987 ", repository.toString());
            browser.checkOnAllScreens("restart");

            cluster.succeed("clusterctl", "restart", "--pending", "--yes");
            cluster.succeed("clusterctl", "backup", "verify");
            browser.await(
                    "the age of the last verification is shown",
                    () -> browser.text("#backups").matches(".*Last verified backup \\d+ s ago.*"));
            browser.await(
                    "no restart is pending", () -> browser.text("#restart").isEmpty());
            browser.checkOnAllScreens("backups");
        }
    }

    /**
     * The browsers run on the nodes' hosts, so that one of them is on the partitioned side. The requirements are the
     * same as for {@code CutIT}.
     */
    @Test
    @Requires(namespaces = true)
    void both_sides_of_a_partition_show_their_own_view() throws IOException {
        try (NetworkedCluster cluster = NetworkedCluster.up()) {
            String primary = cluster.awaitHealthy().primary().orElseThrow();
            try (Browser isolated = browserOn(cluster, primary);
                    Browser others =
                            browserOn(cluster, cluster.namesExcept(primary).get(0))) {
                isolated.open(NetworkedCluster.PAGE);
                others.open(NetworkedCluster.PAGE);
                isolated.awaitText("h1", primary + " accepts writes");

                cluster.network.partition(primary);
                isolated.awaitText("h1", "Cannot reach a majority");
                others.awaitText("header", primary + " → ");
                others.awaitText("h1", "accepts writes");
                assertThat(others.text("#problems")).contains(primary + ": the agent has not reported its status for");
                assertThat(isolated.text("header"))
                        .contains(primary + " cannot reach ", "If the network is partitioned, they may have a primary")
                        .doesNotContain("No failover");
                isolated.checkOnAllScreens("cut-off");

                cluster.network.heal();
                isolated.awaitText("h1", others.text("h1"));
                isolated.awaitText("#nodes", primary + " standby streaming");
            }
        }
    }

    private Browser browserOn(NetworkedCluster cluster, String node) throws IOException {
        return Browser.start(directory, cluster.network.on(node, List.of("/usr/bin/chromium")));
    }

    /** Waits until the lease bar has shrunk and then grown again. */
    private static void awaitRenewal(Browser browser) {
        browser.run("""
                const bar = document.getElementById('bar');
                let last = 0, hasShrunk = false;
                new MutationObserver(() => {
                  const width = bar.getBoundingClientRect().width;
                  if (hasShrunk && width > last) window.isRenewed = true;
                  hasShrunk ||= width < last;
                  last = width;
                }).observe(bar, {attributes: true});
                """);
        browser.await(
                "the lease is renewed",
                () -> browser.run("return window.isRenewed").asBoolean());
    }

    private static String withoutNumbers(String text) {
        return text.replaceAll("[0-9.]+", "");
    }
}
