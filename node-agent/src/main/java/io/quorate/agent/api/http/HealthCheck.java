package io.quorate.agent.api.http;

import java.util.List;
import java.util.function.BiPredicate;

/**
 * A health check. It responds with status 200 if its condition holds, and with 503 if it does not or the state is
 * unknown.
 *
 * @param description describes when the check passes
 * @param failsOnTags whether the check fails if the request asks for a tag, which Quorate nodes do not have. Patroni
 *     ignores tags in the primary checks and in the checks for process supervisors
 * @param paths all paths that run this check
 */
record HealthCheck(
        String description, BiPredicate<NodeSnapshot, Query> condition, boolean failsOnTags, List<String> paths) {
    static HealthCheck of(String description, BiPredicate<NodeSnapshot, Query> condition, String... paths) {
        return new HealthCheck(description, condition, true, List.of(paths));
    }

    HealthCheck ignoringTags() {
        return new HealthCheck(description, condition, false, paths);
    }

    /** Returns a condition that also holds on the primary. */
    static BiPredicate<NodeSnapshot, Query> orPrimary(BiPredicate<NodeSnapshot, Query> condition) {
        return condition.or((snapshot, query) -> snapshot.isPrimary());
    }

    boolean holds(NodeSnapshot snapshot, Query query) {
        return !(failsOnTags && query.asksForTags()) && condition.test(snapshot, query);
    }
}
