package io.quorate.agent.api.http;

import java.util.List;
import java.util.function.Function;

/**
 * An endpoint that responds with status 200 and a body, whatever the role of the node. Paths and formats follow Patroni
 * where it has an equivalent.
 *
 * @param type the media type of the body
 */
record Document(String path, String description, String type, Function<NodeSnapshot, String> writer) {
    static final List<Document> ALL = List.of(
            new Document(
                    "/patroni",
                    "The server state, role and WAL positions of this node.",
                    HttpAnswer.JSON,
                    StatusDocument::of),
            new Document("/cluster", "All nodes that run PostgreSQL.", HttpAnswer.JSON, ClusterDocument::of),
            new Document("/history", "All promotions, oldest first.", HttpAnswer.JSON, HistoryDocument::of),
            new Document("/metrics", "Metrics for Prometheus.", Gauges.TYPE, Metrics::of),
            new Document("/openapi.json", "The OpenAPI description of this interface.", HttpAnswer.JSON, OpenApi::of));

    String text(NodeSnapshot snapshot) {
        return writer.apply(snapshot);
    }
}
