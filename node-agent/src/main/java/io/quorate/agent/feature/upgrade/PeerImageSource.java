package io.quorate.agent.feature.upgrade;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.network.rpc.CallFailure;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.standbyupgrade.ImageSource;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.proto.v1.ReadImageReply;
import io.quorate.proto.v1.ReadImageRequest;
import io.quorate.proto.v1.StandbyImageServiceGrpc;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Fetches the standby image from the agent that ran pg_upgrade. */
final class PeerImageSource implements ImageSource {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(20);

    /** How long a failed call is repeated. A restart of the other agent must not cause a clone. */
    private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(1);

    /** How long an agent that is starting may answer without offering the service. */
    private static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(15);

    private static final Duration PAUSE = Duration.ofMillis(500);

    private final ClusterLog log;
    private final PeerChannels channels;

    PeerImageSource(ClusterLog log, PeerChannels channels) {
        this.log = log;
        this.channels = channels;
    }

    @Override
    public Optional<DatabaseReplacement> lastReplacement() {
        return log.applied().state().lastReplacement();
    }

    @Override
    public Optional<byte[]> read(DatabaseReplacement replacement, long offset) throws IOException {
        ReadImageRequest request = ReadImageRequest.newBuilder()
                .setSystemIdentifier(replacement.after())
                .setOffset(offset)
                .build();
        Deadline retries = Deadline.in(RETRY_TIMEOUT);
        Deadline startup = Deadline.in(STARTUP_TIMEOUT);
        while (true) {
            try {
                return channels.channel(replacement.holder())
                        .map(channel -> StandbyImageServiceGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                                .readImage(request))
                        .filter(ReadImageReply::getFound)
                        .map(reply -> reply.getContent().toByteArray());
            } catch (StatusRuntimeException e) {
                Status.Code code = e.getStatus().getCode();
                if (code == Status.Code.UNIMPLEMENTED && offset == 0 && startup.hasPassed()) {
                    // An agent of an earlier version has no image.
                    return Optional.empty();
                }
                if (code != Status.Code.UNIMPLEMENTED) {
                    startup = startup.restarted();
                }
                if (retries.hasPassed()) {
                    throw new IOException(
                            "could not fetch the standby image from " + replacement.holder() + ": "
                                    + CallFailure.describe(e.getStatus()),
                            e);
                }
                pause();
            }
        }
    }

    private static void pause() throws InterruptedIOException {
        try {
            Thread.sleep(PAUSE.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while fetching the standby image");
        }
    }
}
