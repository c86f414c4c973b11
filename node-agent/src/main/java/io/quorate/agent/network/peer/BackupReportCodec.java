package io.quorate.agent.network.peer;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.RepositoryReport;
import io.quorate.proto.v1.BackupFigures;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Converts a node's backup report to and from protobuf. Stateless. */
final class BackupReportCodec {
    private static final Pattern STANZA_ID = Pattern.compile("[0-9a-f-]{36}");
    private static final Pattern LABEL = Pattern.compile("[0-9]{8}-[0-9]{6}F(_[0-9]{8}-[0-9]{6}[DI])?");
    private static final Pattern SEGMENT = Pattern.compile("[0-9A-F]{24}");

    private BackupReportCodec() {}

    static BackupFigures encode(BackupReport report) {
        BackupFigures.Builder message = BackupFigures.newBuilder()
                .setWanted(report.areEnabled())
                .addAllWork(report.runningJobs())
                .addAllAlarms(
                        report.alarms().stream().sorted().map(BackupAlarm::word).toList());
        report.backupAge().map(Duration::toMillis).ifPresent(message::setBackupAgeMs);
        report.verificationAge().map(Duration::toMillis).ifPresent(message::setProofAgeMs);
        report.dumpAge().map(Duration::toMillis).ifPresent(message::setDumpAgeMs);
        report.repositoryFree().ifPresent(message::setRepositoryFreeBytes);
        RepositoryReport repository = report.repository();
        repository.stanzaId().ifPresent(message::setStanzaId);
        repository.newestBackup().ifPresent(message::setNewestBackup);
        repository.lastSegment().ifPresent(message::setLastSegment);
        repository.verifiedBackup().ifPresent(message::setVerifiedBackup);
        repository.failedVerificationAge().map(Duration::toMillis).ifPresent(message::setFailedVerificationAgeMs);
        report.repo2().map(BackupReportCodec::encode).ifPresent(message::setRepo2);
        return message.setSuspendsExpiry(repository.suspendsExpiry()).build();
    }

    /** Decodes a report. Alarms of later versions are skipped, but their text remains in the node's problems. */
    static BackupReport decode(BackupFigures message) {
        return new BackupReport(
                message.getWanted(),
                age(message.hasBackupAgeMs(), message.getBackupAgeMs()),
                age(message.hasProofAgeMs(), message.getProofAgeMs()),
                age(message.hasDumpAgeMs(), message.getDumpAgeMs()),
                message.hasRepositoryFreeBytes() ? Optional.of(message.getRepositoryFreeBytes()) : Optional.empty(),
                message.getWorkList(),
                Arrays.stream(BackupAlarm.values())
                        .filter(alarm -> message.getAlarmsList().contains(alarm.word()))
                        .collect(Collectors.toSet()),
                new RepositoryReport(
                        matching(message.getStanzaId(), STANZA_ID),
                        matching(message.getNewestBackup(), LABEL),
                        matching(message.getLastSegment(), SEGMENT),
                        matching(message.getVerifiedBackup(), LABEL),
                        age(message.hasFailedVerificationAgeMs(), message.getFailedVerificationAgeMs()),
                        message.getSuspendsExpiry()),
                message.hasRepo2() ? Optional.of(decode(message.getRepo2())) : Optional.empty());
    }

    private static Optional<String> matching(String text, Pattern pattern) {
        return pattern.matcher(text).matches() ? Optional.of(text) : Optional.empty();
    }

    private static Optional<Duration> age(boolean isKnown, long milliseconds) {
        return isKnown ? Optional.of(Duration.ofMillis(Math.max(0, milliseconds))) : Optional.empty();
    }
}
