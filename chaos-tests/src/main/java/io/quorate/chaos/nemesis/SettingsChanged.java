package io.quorate.chaos.nemesis;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.proto.v1.ChangeSettingsReply;
import io.quorate.proto.v1.ChangeSettingsRequest;
import io.quorate.proto.v1.Parameter;
import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.SettingsVersion;
import java.time.Duration;
import java.util.List;

/**
 * Changes a cluster-wide parameter, as an operator would. This is not a fault, but during faults it must either succeed
 * or be refused.
 */
record SettingsChanged() implements Nemesis {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int MIN_MEGABYTES = 4;
    private static final int MAX_MEGABYTES = 64;

    @Override
    public String name() {
        return "an operator changes settings";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Parameter memory = Parameter.newBuilder()
                .setName("work_mem")
                .setValue(scene.random().nextInt(MIN_MEGABYTES, MAX_MEGABYTES) + "MB")
                .build();
        try (ClusterClient client = scene.lab().client(scene.lab().endpoints())) {
            Outcome<ChangeSettingsReply> outcome = client.settings(TIMEOUT)
                    .then(before -> client.changeSettings(
                            ChangeSettingsRequest.newBuilder()
                                    .setAfter(lastOf(before))
                                    .addParameters(memory)
                                    .setRequestedBy("chaos")
                                    .build(),
                            TIMEOUT));
            return Injection.withEvidence(
                    List.of(), "work_mem " + memory.getValue() + ": " + outcome.map(SettingsChanged::text), () -> {});
        }
    }

    private static long lastOf(SettingsHistory history) {
        return history.getVersionsList().stream()
                .mapToLong(SettingsVersion::getNumber)
                .max()
                .orElse(0);
    }

    private static String text(ChangeSettingsReply reply) {
        return "version " + reply.getVersion().getNumber();
    }
}
