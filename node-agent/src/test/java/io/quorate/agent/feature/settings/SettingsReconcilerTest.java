package io.quorate.agent.feature.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.network.peer.ScriptedLog;
import io.quorate.agent.os.Scheduler;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.TrySettingsReply;
import io.quorate.proto.v1.TrySettingsRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SettingsReconcilerTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final int MANY = 1000;

    private final SettingsReconciler reconciler =
            SettingsReconciler.start(new Scheduler(), new NodeId("node-a"), new ScriptedLog(), Optional.empty());

    private CompletableFuture<TrySettingsReply> ask() {
        return reconciler.validateLocally(TrySettingsRequest.getDefaultInstance());
    }

    @Test
    void every_request_completes_even_if_the_agent_shuts_down() {
        List<CompletableFuture<TrySettingsReply>> before =
                Stream.generate(this::ask).limit(MANY).toList();

        reconciler.close();

        assertThat(before).allSatisfy(answer -> assertThat(answer).failsWithin(TIMEOUT));
        assertThat(ask()).as("asked afterwards").failsWithin(TIMEOUT);
    }
}
