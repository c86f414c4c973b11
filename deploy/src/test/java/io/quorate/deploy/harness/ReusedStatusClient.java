package io.quorate.deploy.harness;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.quorate.client.Access;
import io.quorate.client.ClusterClient;
import io.quorate.client.Endpoint;
import io.quorate.client.Outcome;
import io.quorate.client.status.StatusJson;
import io.quorate.proto.v1.ClusterStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Requests the status from the agents of one cluster over reused connections, because a handshake would cost more than
 * the request itself.
 */
final class ReusedStatusClient implements AutoCloseable {
    private static final Duration ANSWER = Duration.ofSeconds(3);
    private static final ObjectMapper JSON = new ObjectMapper();

    private Optional<ClusterClient> client = Optional.empty();
    private String connectedTo = "";

    /**
     * Requests the cluster status.
     *
     * @param endpoints a comma-separated list of endpoints
     * @param access the client certificate file, or {@code none}
     * @return the status as {@code clusterctl -o json status} prints it, or a missing node if no agent answers
     */
    synchronized JsonNode status(String endpoints, String access) {
        // A rotation of the certificate authority replaces the file.
        String target = endpoints + access + Path.of(access).toFile().lastModified();
        if (!connectedTo.equals(target)) {
            close();
            client = Optional.of(connect(endpoints, access));
            connectedTo = target;
        }
        Outcome<ClusterStatus> outcome = client.orElseThrow().status(ANSWER);
        return outcome instanceof Outcome.Done<ClusterStatus> done
                ? read(StatusJson.render(done.value()))
                : MissingNode.getInstance();
    }

    private static ClusterClient connect(String endpoints, String access) {
        try {
            return access.equals("none")
                    ? new ClusterClient(Endpoint.parseList(endpoints))
                    : new ClusterClient(Endpoint.parseList(endpoints), Access.read(Path.of(access)));
        } catch (IOException e) {
            throw new AssertionError("could not read the client certificate file of an agent", e);
        }
    }

    private static JsonNode read(String text) {
        try {
            return JSON.readTree(text);
        } catch (JsonProcessingException e) {
            throw new AssertionError("no JSON: " + text, e);
        }
    }

    @Override
    public synchronized void close() {
        client.ifPresent(ClusterClient::close);
        client = Optional.empty();
        connectedTo = "";
    }
}
