package io.quorate.agent.feature.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.AdoptionObstacle;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("adoption")
class AdoptedServerIT {
    private static final AdoptionObstacle NOT_ALLOWED = AdoptionObstacle.blocked("postgres.adopt is not set", false);

    /** A first primary is in this state if its lease ends between initdb and the first start. */
    @Test
    void only_the_fenced_result_of_the_own_initdb_needs_no_adoption() throws IOException {
        try (TestServers servers = TestServers.create(1)) {
            TestServer node = servers.node(0);
            node.done(node.server().initialise(TestServers.OPERATION_LIMIT));
            ServerContext context = node.restartAgent().context();

            assertThat(examine(context).obstacle()).isEmpty();
            assertThat(examine(context).isNew()).isFalse();

            context.fence().removePermanently();
            assertThat(examine(context).obstacle()).as("without the fence").contains(NOT_ALLOWED);

            context.fence().restore();
            byte[] control = Files.readAllBytes(context.files().control());
            control[0] ^= 1;
            Files.write(context.files().control(), control);
            assertThat(examine(context).obstacle())
                    .as("with another system identifier")
                    .contains(NOT_ALLOWED);
        }
    }

    private static AdoptedServer examine(ServerContext context) {
        return new AdoptedServer(
                context, () -> Optional.of(NOT_ALLOWED), () -> false, new SlotChoices(Set.of(), Set.of(), Map.of()));
    }
}
