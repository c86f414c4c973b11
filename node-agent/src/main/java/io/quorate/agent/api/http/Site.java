package io.quorate.agent.api.http;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The web page for operators. Rendering takes longer than a health check may wait, so it runs on another thread. */
public interface Site {
    /** The path of the start page. All other paths of the site are below it. */
    String PATH = "/ui";

    /**
     * Starts rendering the response for a path. This is called on the server's thread and must not block. The future
     * fails only because of a bug.
     *
     * @return empty if the path does not belong to the site
     */
    Optional<CompletableFuture<Response>> render(String path, Map<String, List<String>> parameters);

    /**
     * A response of the site.
     *
     * @param code the HTTP status code
     * @param headers the response headers, including the content type
     */
    record Response(int code, Map<String, String> headers, String text) {}
}
