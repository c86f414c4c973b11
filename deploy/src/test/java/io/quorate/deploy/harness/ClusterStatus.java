package io.quorate.deploy.harness;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.quorate.common.ProblemCode;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The output of {@code clusterctl -o json status}. The JSON is empty if the command returned no status. */
public record ClusterStatus(JsonNode json) {
    public static final ClusterStatus NONE = new ClusterStatus(MissingNode.getInstance());

    public long epoch() {
        return json.path("epoch").asLong(-1);
    }

    /** Returns true if a majority confirmed the status, as opposed to it being the view of individual agents. */
    public boolean isQuorum() {
        return json.path("source").asText().equals("quorum");
    }

    public Optional<String> primary() {
        return Optional.ofNullable(json.path("primary").asText(null)).filter(name -> !name.isEmpty());
    }

    /** Returns the node that is the Raft leader. */
    public String coordinator() {
        return json.path("coordinator").asText("unknown");
    }

    public String state(String node) {
        return member(node).path("state").asText("unknown");
    }

    public String role(String node) {
        return member(node).path("role").asText("unknown");
    }

    public boolean isStreaming(String node) {
        return role(node).equals("standby") && state(node).equals("streaming");
    }

    public boolean streamsFrom(String node, String upstream) {
        return isStreaming(node) && member(node).path("upstream").asText().equals(upstream);
    }

    /** Returns the prediction for the loss of a site. */
    public JsonNode lossOf(String site) {
        return stream(json.path("losses"))
                .filter(loss -> loss.path("site").asText().equals(site))
                .findFirst()
                .orElse(MissingNode.getInstance());
    }

    /** Returns the nodes whose loss the cluster is predicted to survive without an operator and without losing a write. */
    public List<String> survivableLosses() {
        return stream(json.path("losses"))
                .filter(loss -> loss.path("nodes").size() == 1)
                .filter(loss -> loss.path("automatic").asBoolean()
                        && !loss.path("may_lose_writes").asBoolean())
                .map(loss -> loss.path("nodes").path(0).asText())
                .toList();
    }

    /** Returns the problems that have the code. */
    public List<JsonNode> problemsWith(ProblemCode code) {
        return stream(json.path("problems"))
                .filter(problem -> problem.path("code").asText().equals(code.id()))
                .toList();
    }

    /** Returns the recorded synchronous standbys, or empty while the lease holder's epoch is not established. */
    public Optional<List<String>> established() {
        JsonNode sync = json.path("sync");
        return sync.path("established").asBoolean()
                ? Optional.of(stream(sync.path("members"))
                        .map(member -> member.path("node").asText())
                        .toList())
                : Optional.empty();
    }

    /**
     * Returns true if one primary accepts writes, the given number of synchronous standbys stream from it, and no
     * node is unreachable.
     */
    public boolean isHealthy(int standbys) {
        Optional<String> primary = primary();
        return isQuorum()
                && primary.isPresent()
                && !hasProblem(ProblemCode.RAFT_LOG_BEHIND)
                && !hasProblem(ProblemCode.WRITES_BLOCKED)
                && state(primary.get()).equals("running")
                && members()
                                .filter(member ->
                                        isStreaming(member.path("name").asText()))
                                .count()
                        == standbys
                && (isAsync()
                        || established().filter(all -> all.size() == standbys).isPresent())
                && members()
                        .noneMatch(member -> state(member.path("name").asText()).equals("unreachable"));
    }

    /** Returns true if the durability is async, in which case there are no synchronous standbys. */
    private boolean isAsync() {
        return json.path("durability").asText().equals("async");
    }

    /** Returns the problem messages that are printed below the status table. */
    public List<String> problems() {
        return stream(json.path("problems"))
                .map(problem -> problem.path("what").asText())
                .toList();
    }

    /** Returns the problem messages about the given node. */
    public List<String> problemsOf(String node) {
        return stream(json.path("problems"))
                .filter(problem -> problem.path("node").asText().equals(node))
                .map(problem -> problem.path("what").asText())
                .toList();
    }

    /** Returns true if a problem has the code. The client supplies the codes that a released agent does not send. */
    public boolean hasProblem(ProblemCode code) {
        return stream(json.path("problems"))
                .anyMatch(problem -> problem.path("code").asText().equals(code.id()));
    }

    /** Returns true if a problem of the node has the code. */
    public boolean hasProblemOf(String node, ProblemCode code) {
        return stream(json.path("problems"))
                .anyMatch(problem -> problem.path("code").asText().equals(code.id())
                        && problem.path("node").asText().equals(node));
    }

    /** Returns true if a problem with the given code mentions the text. */
    public boolean hasProblem(String code, String text) {
        return stream(json.path("problems"))
                .anyMatch(problem -> problem.path("code").asText().equals(code)
                        && problem.path("what").asText().contains(text));
    }

    private Stream<JsonNode> members() {
        return stream(json.path("members"));
    }

    private JsonNode member(String name) {
        return members()
                .filter(member -> member.path("name").asText().equals(name))
                .findFirst()
                .orElse(MissingNode.getInstance());
    }

    private static Stream<JsonNode> stream(JsonNode array) {
        return StreamSupport.stream(array.spliterator(), false);
    }
}
