package io.quorate.agent.http;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What is answered for people. It takes longer than a health check may wait, so it is written on another thread. */
public interface Site {
    /** Where people begin; whatever else belongs to the site lies below. */
    String PATH = "/ui";

    /**
     * Called on the server's thread: waits for nobody. The future fails only for a defect.
     *
     * @return empty for a path that is none of the site's
     */
    Optional<CompletableFuture<Sheet>> at(String path, Map<String, List<String>> parameters);

    /**
     * One answer.
     *
     * @param code of HTTP
     * @param headers the type among them
     */
    record Sheet(int code, Map<String, String> headers, String text) {}
}
