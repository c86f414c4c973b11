package io.quorate.agent.feature.backup.restore;

import io.quorate.agent.feature.backup.model.RecoveryPlan;
import io.quorate.agent.feature.backup.model.RecoveryResult;
import io.quorate.agent.feature.backup.model.RecoveryTarget;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.consensus.model.Timeline;
import io.quorate.proto.v1.RestoreOptions;
import io.quorate.proto.v1.RestoreReport;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Converts the request and the result of a restore from and to protobuf. */
public final class RestoreMessages {
    /**
     * The prefix of the recovery target in a request that has options. An older agent would ignore the options, but it
     * rejects a target with this prefix.
     */
    private static final String WITH_OPTIONS = "requires-newer-agent:";

    private RestoreMessages() {}

    /**
     * Returns the restore point that the request describes.
     *
     * @throws IllegalArgumentException with a message for the operator
     */
    public static RestorePoint point(BackupPlan plan, UpgradeServerRequest request) {
        String target = request.getRestore();
        RestoreOptions options = request.getRestoreOptions();
        return new RestorePoint(
                plan,
                RecoveryTarget.parse(
                        target.startsWith(WITH_OPTIONS) ? target.substring(WITH_OPTIONS.length()) : target),
                options.getInclusive(),
                Optional.of(options.getTimeline())
                        .filter(number -> number != 0)
                        .map(number -> new Timeline(Integer.toUnsignedLong(number))),
                Optional.of(options.getBackup()).filter(label -> !label.isEmpty()));
    }

    public static RestoreReport report(RecoveryPlan plan, Optional<RecoveryResult> recovered) {
        RestoreReport.Builder report =
                RestoreReport.newBuilder().setBackup(plan.backup().label());
        plan.lineage()
                .ifPresent(
                        lineage -> report.setTimeline((int) lineage.timeline().number()));
        recovered.ifPresent(result -> {
            report.setTimeline((int) result.end().timeline().number())
                    .setLsn(result.end().lsn().toString());
            result.lastCommit().ifPresent(time -> report.setLastCommitAtUs(microseconds(time)));
            result.loss().ifPresent(loss -> {
                report.getLossBuilder().setSinceUs(microseconds(loss.since())).setUntilUs(microseconds(loss.until()));
                loss.transactions().ifPresent(report.getLossBuilder()::setTransactions);
            });
        });
        return report.build();
    }

    private static long microseconds(Instant time) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, time);
    }
}
