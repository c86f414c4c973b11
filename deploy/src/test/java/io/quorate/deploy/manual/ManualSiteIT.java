package io.quorate.deploy.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.page.Browser;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds the site of the manual, and reads it from its files in a browser that has no network. */
@Tag("slow")
@Tag("installation")
@Requires(tools = {"chromium", "mkdocs"})
class ManualSiteIT {
    private static final Path DEPLOY =
            LocalCluster.SCRIPTS.resolve("..").toAbsolutePath().normalize();
    private static final Map<String, String> SECTION_BY_QUERY = Map.ofEntries(
            Map.entry("unblock strict", "plan/durability.html#unblock-a-strict-cluster"),
            Map.entry("replace a lost host", "operate/members.html#replace-a-lost-host"),
            Map.entry("apply a minor update", "operate/upgrade-postgresql.html#minor-version-update"),
            Map.entry("recover one table", "backup/restore-copy.html#recover-one-table"),
            Map.entry("change an address", "operate/addresses.html"),
            Map.entry("look up a message", "reference/problem-codes.html#look-up-a-message"),
            Map.entry("edit-config", "operate/settings.html#where-each-setting-lives-patronis-edit-config"),
            Map.entry("maximum_lag_on_failover", "operate/settings.html#where-each-setting-lives-patronis-edit-config"),
            Map.entry("change replication password", "secure/security.html#change-the-replication-password"),
            Map.entry("azure", "backup/backup-repositories.html#azure-and-google-cloud-storage"),
            Map.entry("wal_lost", "reference/problem-codes.html#wal_lost"));

    @TempDir
    Path directory;

    @Test
    void diagrams_render_and_one_search_finds_each_common_task() throws IOException {
        ProgramRun.of(System.getenv(), Duration.ofMinutes(5), List.of(DEPLOY + "/site/build"))
                .checkedOutput();
        String site = DEPLOY.resolve("target/manual").toUri().toString();
        try (Browser browser = Browser.start(directory)) {
            browser.use(Browser.Screen.DESK_LIGHT);
            browser.open(site + "start/concepts.html");
            browser.await(
                    "both diagrams are drawn",
                    () -> browser.run(
                                    "return ['.node', '.actor'].every(part => document.querySelector('.diagram svg ' + part))")
                            .asBoolean());

            browser.open(site + "backup/restore.html");
            assertThat(browser.run(
                                    "return !!document.querySelector('li > .admonition.warning') && !document.querySelector('blockquote')")
                            .asBoolean())
                    .as("warnings are admonitions, also inside a step")
                    .isTrue();

            assertThat(SECTION_BY_QUERY.entrySet()).allSatisfy(task -> {
                String query = task.getKey();
                browser.open(site + "index.html?q=" + query);
                browser.await(
                        "results for " + query, () -> !firstResults(browser).isEmpty());
                assertThat(firstResults(browser)).as(query).contains(site + task.getValue());
            });
            assertThat(browser.consoleErrors()).isEmpty();
        }
    }

    /** Returns the links that the first three results show without being expanded. */
    private static List<String> firstResults(Browser browser) {
        List<String> links = new ArrayList<>();
        browser.run(
                        "return [...document.querySelectorAll('.md-search-result__item:nth-child(-n+3) > a')].map(a => a.href)")
                .forEach(link -> links.add(link.asText()));
        return links;
    }
}
