package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.SwitchoverRequest;
import java.time.Duration;
import java.util.List;

/**
 * Requests a switchover, as an operator would. This is not a fault, but during faults it must either succeed or be
 * refused.
 */
record SwitchoverRequested() implements Nemesis {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    @Override
    public String name() {
        return "an operator asks for a switchover";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Host standby = scene.standby();
        SwitchoverRequest request = SwitchoverRequest.newBuilder()
                .setTo(standby.name())
                .setRequestedBy("chaos")
                .build();
        try (ClusterClient client = scene.lab().client(scene.lab().endpoints())) {
            Outcome<SwitchoverProgress> outcome = client.switchover(request, phase -> {}, TIMEOUT);
            return Injection.withEvidence(
                    List.of(scene.primary(), standby.name()), "to " + standby.name() + ": " + outcome, () -> {});
        }
    }
}
