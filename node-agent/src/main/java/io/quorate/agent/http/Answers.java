package io.quorate.agent.http;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** From a request's first line to the answer. Waits for nobody, as its supplier does not. */
public final class Answers {
    static final List<String> METHODS = List.of("GET", "HEAD", "OPTIONS");

    private static final Logger LOG = LoggerFactory.getLogger(Answers.class);
    private static final String GET = "GET";

    private final Supplier<NodeSnapshot> sights;
    private final Site site;
    private final Map<String, HealthCheck> checks = new LinkedHashMap<>();
    private final Map<String, Document> documents = new LinkedHashMap<>();

    /** Without a site for people. */
    public Answers(Supplier<NodeSnapshot> sights) {
        this(sights, (path, parameters) -> Optional.empty());
    }

    /** @param sights takes one from memory */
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

    /** @param target path and query, as the request has them */
    Answer answer(String method, String target) {
        if (!METHODS.contains(method)) {
            return Answer.sentence(
                    Answer.READ_ONLY,
                    method
                            + " is not possible: nothing can be changed here. Use clusterctl: switchover, failover, pause, resume.");
        }
        Answer answer = read(target, method.equals(GET), sights);
        return method.equals(GET) ? answer : answer.withoutText();
    }

    /**
     * The same answer for HAProxy's agent-check: "up ready" for a yes, "down" for a no. Its sessions end with that word. So a "no" that may
     * be one for "not known", as after the agent's start, is only a remark, which changes nothing.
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
            LOG.atError().setCause(bug).addKeyValue("path", target).log("an agent-check could not be answered");
            return "#a defect of Quorate";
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
            return Answer.sentence(Answer.MALFORMED, "'" + target + "' is no path: " + e.getMessage());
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
                "'" + path + "' is not known: allowed is " + String.join(" ", checks.keySet()) + " "
                        + String.join(" ", documents.keySet()) + " " + Site.PATH);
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
