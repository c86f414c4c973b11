package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.rejoin.RandomDdl.Side;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests that a former primary has exactly its successor's data, after random DDL on both sides of the failover. */
@Tag("rejoin")
class RandomDdlRejoinIT {
    private static final Logger LOG = LoggerFactory.getLogger(RandomDdlRejoinIT.class);

    @Test
    @Tag("versions")
    void a_rewind_and_a_clone_end_with_equal_data() {
        assertSeeds(IntStream.of(3, 4));
    }

    @Test
    @Tag("slow")
    @Tag("versions")
    void further_seeds_end_with_equal_data_on_every_version() {
        assertSeeds(IntStream.of(1, 2, 5, 6, 7, 8, 9, 10));
    }

    @Test
    @Tag("slow")
    void many_seeds_end_with_equal_data() {
        assertSeeds(IntStream.rangeClosed(11, 50));
    }

    private static void assertSeeds(IntStream seeds) {
        List<Boolean> cloned = seeds.mapToObj(RandomDdlRejoinIT::needsClone).toList();
        assertThat(Collections.frequency(cloned, true))
                .as("the number of clones")
                .isLessThanOrEqualTo(cloned.size() / 2);
    }

    private static boolean needsClone(int seed) {
        try (RejoinedPair pair = new RejoinedPair()) {
            pair.start();
            RandomDdl ddl = new RandomDdl(seed, pair.a, pair.servers.root());
            try {
                Optional<String> cloneReason = failOverAndRejoin(pair, ddl);
                LOG.atInfo().log("seed {}: {}", seed, cloneReason.orElse("rewound"));
                return cloneReason.isPresent();
            } catch (AssertionError | InterruptedException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage() + "\n" + ddl.script(), e);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Optional<String> failOverAndRejoin(RejoinedPair pair, RandomDdl ddl)
            throws IOException, InterruptedException {
        ddl.run(Side.BOTH, pair.a, 8);
        pair.disconnect();
        ddl.run(Side.OLD_PRIMARY, pair.a, 12);
        pair.failOver();
        ddl.run(Side.NEW_PRIMARY, pair.b, 12);

        Optional<String> cloneReason = pair.rejoin();

        pair.assertSameData(pair.a, pair.b);
        if (!ddl.mayNeedClone()) {
            assertThat(cloneReason).isEmpty();
        }
        assertThat(pair.a.server().undecidedRelations().decide()).isTrue();
        assertThat(pair.a.server().context().problems().missingData()).isEmpty();
        return cloneReason;
    }
}
