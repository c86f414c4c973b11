package io.quorate.agent.api.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Locale;

/** Describes the HTTP endpoints in the format of the OpenAPI Specification 3.0. */
final class OpenApi {
    private OpenApi() {}

    static String of(NodeSnapshot snapshot) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("openapi", "3.0.3");
        json.putObject("info")
                .put("title", "Quorate agent: health checks and monitoring")
                .put("version", snapshot.identity().agentVersion());
        ObjectNode paths = json.putObject("paths");
        for (HealthCheck check : HealthChecks.ALL) {
            check.paths().forEach(path -> check(paths.putObject(path), check));
        }
        for (Document document : Document.ALL) {
            ObjectNode get = paths.putObject(document.path()).putObject("get");
            get.put("summary", document.description());
            get.putObject("responses").putObject("200").put("description", document.type());
        }
        return json.toString();
    }

    private static void check(ObjectNode path, HealthCheck check) {
        ArrayNode parameters = path.putArray("parameters");
        for (Parameter parameter : Parameter.values()) {
            parameters
                    .addObject()
                    .put("name", parameter.key)
                    .put("in", "query")
                    .put("description", parameter.description + " Expected value: " + parameter.allowed + ".")
                    .putObject("schema")
                    .put("type", "string");
        }
        for (String method : HttpRouter.METHODS) {
            ObjectNode operation = path.putObject(method.toLowerCase(Locale.ROOT));
            operation.put("summary", check.description());
            ObjectNode responses = operation.putObject("responses");
            responses.putObject("200").put("description", "the check passed");
            responses.putObject("503").put("description", "the check failed, or the state is unknown");
        }
    }
}
