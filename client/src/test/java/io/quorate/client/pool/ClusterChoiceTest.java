package io.quorate.client.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.proto.v1.PrimaryNews;
import io.quorate.proto.v1.WritableNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Begins with a pool on the cluster west, whose epoch is higher than any of east. */
class ClusterChoiceTest {
    private ClusterFiles files;
    private LatestPrimary west;
    private LatestPrimary east;
    private ClusterChoice choice;

    @BeforeEach
    void begin(@TempDir Path folder) throws IOException {
        files = new ClusterFiles(folder.resolve("databases.ini"));
        files.write(new ClusterFiles.Choice("west", 9, List.of("west", "east")), PoolFiles.OWN);
        restart();
    }

    private void restart() throws IOException {
        west = new LatestPrimary(() -> 0);
        east = new LatestPrimary(() -> 0);
        choice =
                new ClusterChoice(Map.of("west", west, "east", east), new DatabasesFile(files.databases()), line -> {});
    }

    @Test
    void a_proven_promotion_moves_the_pool_and_a_restart_does_not_move_it_back() throws IOException {
        west.update(demoted(9, 4));
        west.update(primary("w", 9, 0));
        east.update(primary("e", 2, 4));
        assertThat(choice.step(false)).contains(east);
        restart();
        west.update(primary("w", 12, 3));
        assertThat(choice.step(false)).contains(east);
    }

    @ParameterizedTest
    @CsvSource({"9, 4, 0", "9, 0, 0", "12, 205, 4", "8, 4, 4"})
    void a_missing_or_outdated_proof_does_not_move_the_pool(long epoch, long timeline, long proof) {
        west.update(demoted(epoch, timeline));
        east.update(primary("e", 2, proof));
        assertThat(choice.step(false)).contains(west);
    }

    @Test
    void a_proof_for_other_data_does_not_move_the_pool() {
        west.update(demoted(9, 4).toBuilder().setSystemIdentifier(7).build());
        east.update(primary("e", 2, 4));
        assertThat(choice.step(false)).contains(west);
    }

    @Test
    void an_outdated_agent_does_not_send_the_pool_to_a_site_that_returns() throws IOException {
        west.update(primary("w", 11, 0));
        for (int start = 0; start < 2; start++) {
            west.update(demoted(9, 4));
            east.update(primary("e", 2, 4));
            assertThat(choice.step(false)).contains(west);
            restart();
        }
    }

    @Test
    void a_request_needs_a_primary_and_is_confirmed_when_the_pool_reaches_it() throws IOException {
        Files.writeString(files.request(), "east");
        assertThat(choice.step(true)).contains(west);
        east.update(primary("e", 2, 0));
        assertThat(choice.step(true)).contains(east);
        assertThat(files.request()).exists();
        assertThat(choice.step(true)).contains(east);
        assertThat(files.request()).doesNotExist();
    }

    @Test
    void an_abandoned_request_is_ignored() throws IOException {
        Files.setLastModifiedTime(Files.writeString(files.request(), "east"), FileTime.fromMillis(0));
        east.update(primary("e", 2, 0));
        assertThat(choice.step(true)).contains(west);
    }

    @Test
    void a_damaged_choice_is_replaced_only_by_the_target_of_the_pool() throws IOException {
        Files.writeString(files.choice(), "cluster: we");
        Files.writeString(files.databases(), "* = host=e port=5432\n");
        restart();
        west.update(primary("w", 9, 0));
        assertThat(choice.step(false)).isEmpty();
        east.update(primary("e", 2, 0));
        assertThat(choice.step(false)).contains(east);
    }

    @ParameterizedTest
    @CsvSource({"north, 2, expected west or east", "east, 1, was not moved", "west, 1, has not confirmed"})
    void the_command_fails_without_an_answer_and_leaves_no_request(String cluster, int status, String message) {
        ClusterctlRunner.Result result = new ClusterctlRunner()
                .run("--timeout=100ms", "pgbouncer", "use", cluster, "--file=" + files.databases());
        assertThat(result.err()).contains(message);
        assertThat(result.status()).isEqualTo(status);
        assertThat(files.request()).doesNotExist();
    }

    private static PrimaryNews demoted(long epoch, long timeline) {
        return PrimaryNews.newBuilder()
                .setLastEpoch(epoch)
                .setFollowing(true)
                .setDemotedTimeline(timeline)
                .build();
    }

    private static PrimaryNews primary(String host, long epoch, long proof) {
        return PrimaryNews.newBuilder()
                .setLastEpoch(epoch)
                .setPrimary(WritableNode.newBuilder()
                        .setEpoch(epoch)
                        .setFirstHand(true)
                        .setPostgresAddress(host + ":5432")
                        .setProvenDemotionTimeline(proof))
                .build();
    }
}
