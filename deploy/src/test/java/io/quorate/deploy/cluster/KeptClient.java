package io.quorate.deploy.cluster;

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

/** Asks the agents of one cluster for its status, by connections that are kept: a handshake for each look would cost more than the look. */
final class KeptClient implements AutoCloseable {
    private static final Duration ANSWER = Duration.ofSeconds(3);
    private static final ObjectMapper JSON = new ObjectMapper();

    private Optional<ClusterClient> client = Optional.empty();
    private String connectedTo = "";

    /**
     * @param endpoints separated by commas
     * @param access file, or {@code none}
     * @return as {@code clusterctl -o json status} prints it; nothing without an answer
     */
    synchronized JsonNode status(String endpoints, String access) {
        if (!connectedTo.equals(endpoints + access)) {
            close();
            client = Optional.of(connect(endpoints, access));
            connectedTo = endpoints + access;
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
            throw new AssertionError("an agent's file for clusterctl cannot be read", e);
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
