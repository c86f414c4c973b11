package io.quorate.agent.page;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.observation.BackupReport;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.SeenStatus;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** What the nodes say of backups, taken together as {@code clusterctl status} does. Pure. */
final class Backups {
    private Backups() {}

    static void write(ObjectNode json, ClusterView view) {
        List<SeenStatus> all = view.state().members().keySet().stream()
                .flatMap(node -> view.seen(node).stream())
                .toList();
        List<NodeStatus> heard = all.stream()
                .map(SeenStatus::status)
                .filter(status -> view.isReachable(status.node()))
                .toList();
        // A proof of a node that is gone has been made all the same; one of other data says nothing.
        List<SeenStatus> present = all.stream()
                .filter(seen ->
                        seen.status().systemIdentifier().equals(view.state().systemIdentifier()))
                .toList();
        json.put("wanted", heard.stream().anyMatch(status -> report(status).areWanted()));
        // A former primary's last report may describe a repository that has changed since.
        List<SeenStatus> primary = present.stream()
                .filter(seen -> view.primary().equals(Optional.of(seen.status().node())))
                .toList();
        least(primary.isEmpty() ? present : primary, BackupReport::backupAge)
                .ifPresent(age -> json.put("backup_age_ms", age));
        least(present, BackupReport::proofAge).ifPresent(age -> json.put("proof_age_ms", age));
        least(present, BackupReport::dumpAge).ifPresent(age -> json.put("dump_age_ms", age));
        view.primary()
                .flatMap(view::fresh)
                .flatMap(Backups::archiveLag)
                .ifPresent(lag -> json.put("archive_lag_bytes", lag));
        ArrayNode work = json.putArray("work");
        heard.forEach(status ->
                report(status).work().forEach(text -> work.add(status.node() + " " + Discretion.ofRule(text))));
        ArrayNode alarms = json.putArray("alarms");
        heard.stream()
                .flatMap(status -> report(status).alarms().stream())
                .distinct()
                .sorted()
                .forEach(alarm -> alarms.add(alarm.word()));
    }

    private static BackupReport report(NodeStatus status) {
        return status.remarks().backups();
    }

    private static Optional<Long> least(List<SeenStatus> nodes, Function<BackupReport, Optional<Duration>> age) {
        return nodes.stream()
                .flatMap(seen -> age.apply(report(seen.status())).map(seen.age()::plus).stream())
                .min(Comparator.naturalOrder())
                .map(Duration::toMillis);
    }

    private static Optional<Long> archiveLag(NodeStatus primary) {
        return primary.archived()
                .flatMap(mark -> primary.lsn().map(end -> end.isAfter(mark.lsn()) ? end.bytesSince(mark.lsn()) : 0));
    }
}
