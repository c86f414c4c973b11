package io.quorate.agent.http;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps an HTTP request line to its response. It never blocks, provided that the snapshot supplier does not. */
public final class Answers {
    static final List<String> METHODS = List.of("GET", "HEAD", "OPTIONS");

    private static final Logger LOG = LoggerFactory.getLogger(Answers.class);
    private static final String GET = "GET";

    private final Supplier<NodeSnapshot> sights;
    private final Site site;
    private final Map<String, HealthCheck> checks = new LinkedHashMap<>();
    private final Map<String, Document> documents = new LinkedHashMap<>();

    /** Creates a router without a web page. */
    public Answers(Supplier<NodeSnapshot> sights) {
        this(sights, (path, parameters) -> Optional.empty());
    }

    /**
     * Creates a router that also serves the given web page.
     *
     * @param sights supplies a snapshot of the node from memory
     */
    public Answers(Supplier<NodeSnapshot> sights, Site site) {
        this.sights = sights;
        this.site = site;
        for (HealthCheck check : HealthChecks.ALL) {
            check.paths().forEach(path -> checks.put(path, check));
        }
        for (Document document : Document.ALL) {
            documents.put(document.path(), document);
        }
    }

    Site site() {
        return site;
    }

    /**
     * Returns the response to an HTTP request.
     *
     * @param target the path and query string of the request
     */
    Answer answer(String method, String target) {
        if (!METHODS.contains(method)) {
            return Answer.sentence(
                    Answer.READ_ONLY,
                    "method " + method + " is not allowed: this interface is read-only. Use clusterctl for switchover, failover, pause and resume.");
        }
        Answer answer = read(target, method.equals(GET), sights);
        return method.equals(GET) ? answer : answer.withoutText();
    }

    /**
     * Returns the response for HAProxy's agent-check: "up ready" if the check passes, and "down" if it fails. "down"
     * terminates HAProxy's sessions. So if the check may have failed only because the state is unknown, as just after
     * the agent starts, the response is a comment that changes nothing.
     */
    String word(String target) {
        try {
            NodeSnapshot snapshot = sights.get();
            Answer answer = read(target, false, () -> snapshot);
            return switch (answer.code()) {
                case Answer.YES -> "up ready";
                case Answer.NO -> snapshot.isSettled() ? "down" : "#not known";
                default -> "fail #" + answer.text().strip();
            };
        } catch (RuntimeException bug) {
            LOG.atError().setCause(bug).addKeyValue("path", target).log("could not process an agent-check request");
            return "#internal error in Quorate";
        }
    }

    private Answer read(String target, boolean isTextWanted, Supplier<NodeSnapshot> from) {
        String path;
        Map<String, List<String>> parameters;
        try {
            QueryStringDecoder decoder = new QueryStringDecoder(target);
            path = decoder.path();
            parameters = decoder.parameters();
        } catch (IllegalArgumentException e) {
            return Answer.sentence(Answer.MALFORMED, "invalid path '" + target + "': " + e.getMessage());
        }
        HealthCheck check = checks.get(path);
        Document document = documents.get(path);
        if (check != null) {
            return check(check, parameters, isTextWanted, from.get());
        }
        if (document != null) {
            return new Answer(Answer.YES, document.type(), isTextWanted ? document.text(from.get()) : "");
        }
        return Answer.sentence(
                Answer.UNKNOWN_PATH,
                "unknown path '" + path + "': expected one of " + String.join(" ", checks.keySet()) + " " + String.join(" ", documents.keySet()) + " " + Site.PATH);
    }

    private static Answer check(
            HealthCheck check, Map<String, List<String>> parameters, boolean isTextWanted, NodeSnapshot snapshot) {
        Optional<String> problem = Query.problem(parameters);
        if (problem.isPresent()) {
            return Answer.sentence(Answer.MALFORMED, problem.get());
        }
        int code = check.holds(snapshot, new Query(parameters)) ? Answer.YES : Answer.NO;
        return new Answer(code, Answer.JSON, isTextWanted ? StatusDocument.of(snapshot) : "");
    }
}
