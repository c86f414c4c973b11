package io.quorate.chaos.scenario;

import io.quorate.chaos.check.NodeReport;
import io.quorate.chaos.lab.Lab;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Collects the final report of every host after all writes have stopped. Standbys are given time to replay the WAL that
 * they have received.
 */
final class FinalReports {
    private static final Duration REPLAY = Duration.ofSeconds(30);
    private static final Duration PAUSE = Duration.ofMillis(500);

    private final HostQuery query;

    FinalReports(Lab lab) {
        this.query = new HostQuery(lab);
    }

    List<NodeReport> reports() {
        long end = System.nanoTime() + REPLAY.toNanos();
        List<NodeReport> reports = query.reports();
        while (!haveSettled(reports) && System.nanoTime() - end < 0) {
            LockSupport.parkNanos(PAUSE.toNanos());
            reports = query.reports();
        }
        return reports;
    }

    /**
     * Returns true if all data nodes have the same content and timeline, and every standby is streaming. A standby
     * reconnects whenever the primary changes its synchronous standbys, which happens a few seconds after a node has
     * returned. It can also switch its timeline and catch up between the two queries of a report.
     */
    static boolean haveSettled(List<NodeReport> reports) {
        return areAlike(reports)
                && reports.stream()
                                .filter(report -> report.role() != NodeReport.Role.WITNESS)
                                .map(NodeReport::timeline)
                                .distinct()
                                .count()
                        == 1
                && reports.stream()
                        .filter(report -> report.role() == NodeReport.Role.STANDBY)
                        .allMatch(standby -> standby.upstream().isPresent());
    }

    private static boolean areAlike(List<NodeReport> reports) {
        Set<Optional<String>> contents = new HashSet<>();
        reports.stream()
                .filter(report -> report.role() != NodeReport.Role.WITNESS)
                .map(NodeReport::digest)
                .forEach(contents::add);
        return contents.size() == 1 && !contents.contains(Optional.<String>empty());
    }
}
