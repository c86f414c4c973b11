package io.quorate.chaos.check.append;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Searches for a short cycle within one strongly connected component. In a large component, only the most promising
 * starting edges are tried, which is enough to detect an anomaly.
 */
final class CycleSearch {
    private static final int STARTS = 200;

    private final DependencyGraph graph;
    private final Set<Integer> component;

    CycleSearch(DependencyGraph graph, List<Integer> component) {
        this.graph = graph;
        this.component = new HashSet<>(component);
    }

    /**
     * Returns the shortest cycle found that starts with one dependency of the kinds in {@code first}, and continues
     * with dependencies of the kinds in {@code rest}.
     */
    Optional<List<Dependency>> shortest(int first, int rest) {
        List<Dependency> best = List.of();
        for (Dependency start : starts(first)) {
            List<Dependency> cycle = cycleFrom(start, rest);
            if (!cycle.isEmpty() && (best.isEmpty() || cycle.size() < best.size())) {
                best = cycle;
            }
            if (best.size() == 2) {
                break;
            }
        }
        return best.isEmpty() ? Optional.empty() : Optional.of(best);
    }

    /**
     * Returns the starting edges, beginning with those that lead furthest back in time. Edges that contradict real time
     * tend to be in the shortest cycles.
     */
    private List<Dependency> starts(int kinds) {
        return component.stream()
                .flatMap(node -> graph.from(node).stream())
                .filter(dependency -> dependency.isOf(kinds) && component.contains(dependency.to()))
                .sorted(Comparator.comparingLong(this::advance))
                .limit(STARTS)
                .toList();
    }

    private long advance(Dependency dependency) {
        return graph.transaction(dependency.to()).last().index()
                - graph.transaction(dependency.from()).invocation().index();
    }

    private List<Dependency> cycleFrom(Dependency start, int kinds) {
        int goal = start.from();
        Map<Integer, Dependency> cameBy = new HashMap<>();
        Deque<Integer> queue = new ArrayDeque<>(List.of(start.to()));
        while (!queue.isEmpty() && !cameBy.containsKey(goal)) {
            for (Dependency dependency : graph.from(queue.remove())) {
                int to = dependency.to();
                if (dependency.isOf(kinds)
                        && component.contains(to)
                        && to != start.to()
                        && cameBy.putIfAbsent(to, dependency) == null) {
                    queue.add(to);
                }
            }
        }
        if (!cameBy.containsKey(goal)) {
            return List.of();
        }
        List<Dependency> path = new ArrayList<>();
        for (int node = goal; node != start.to(); ) {
            Dependency dependency = cameBy.getOrDefault(node, start);
            path.add(dependency);
            node = dependency.from();
        }
        Collections.reverse(path);
        List<Dependency> cycle = new ArrayList<>(List.of(start));
        cycle.addAll((kinds & Dependency.Kind.REAL_TIME.bit()) == 0 ? path : shortenByRealTime(path));
        return List.copyOf(cycle);
    }

    /**
     * Shortens the path by replacing several edges with one real-time edge where possible. The graph itself has
     * real-time edges only between directly consecutive transactions.
     */
    private List<Dependency> shortenByRealTime(List<Dependency> path) {
        List<Dependency> shorter = new ArrayList<>();
        for (int i = 0; i < path.size(); i++) {
            int from = path.get(i).from();
            int furthest = path.size() - 1;
            while (furthest > i && !graph.isBefore(from, path.get(furthest).to())) {
                furthest--;
            }
            shorter.add(
                    furthest == i
                            ? path.get(i)
                            : RealTime.dependency(from, path.get(furthest).to()));
            i = furthest;
        }
        return shorter;
    }
}
