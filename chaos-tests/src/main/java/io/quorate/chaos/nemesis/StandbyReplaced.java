package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import io.quorate.client.ClusterClient;
import io.quorate.client.Endpoint;
import io.quorate.client.Outcome;
import io.quorate.proto.v1.AddMemberRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Permanently destroys a standby's disks and adds the node again. The voters change and a clone is made while clients
 * write.
 */
record StandbyReplaced() implements Nemesis {
    /** How long to retry the replacement. The cluster must first notice that the node is unreachable. */
    private static final Duration REPLACE_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    @Override
    public String name() {
        return "a standby loses its disks and is replaced";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Host host = scene.standby();
        host.holdAgent();
        host.kill();
        host.start();
        host.loseFiles();
        List<Endpoint> others = scene.lab().endpointsExcept(host);
        try (ClusterClient client = scene.lab().client(others)) {
            Member joining = replace(client, host.name());
            host.join(others);
            host.releaseAgent();
            return Injection.withEvidence(
                    List.of(host.name()),
                    host.name() + " had lost all files and joined as voter " + joining.getRaftIncarnation(),
                    () -> {});
        }
    }

    /** Replaces the member as an operator would, retrying until the cluster accepts the request. */
    private static Member replace(ClusterClient client, String node) {
        long begin = System.nanoTime();
        while (true) {
            Outcome<Member> outcome =
                    client.status(CALL_TIMEOUT).then(status -> client.addMember(inPlaceOf(node, status), CALL_TIMEOUT));
            if (outcome instanceof Outcome.Done<Member> done) {
                return done.value();
            }
            if (System.nanoTime() - begin > REPLACE_TIMEOUT.toNanos()) {
                throw new IllegalStateException(node + " was not replaced within " + REPLACE_TIMEOUT + ": " + outcome);
            }
            LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
        }
    }

    private static AddMemberRequest inPlaceOf(String node, ClusterStatus status) {
        AddMemberRequest.Builder request =
                AddMemberRequest.newBuilder().setInPlaceOf(node).setRequestedBy("chaos");
        status.getMembersList().stream()
                .map(MemberStatus::getMember)
                .filter(member -> member.getName().equals(node))
                .forEach(request::setMember);
        return request.build();
    }
}
