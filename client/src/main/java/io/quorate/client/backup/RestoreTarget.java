package io.quorate.client.backup;

import io.quorate.client.backup.RequestedState.Kind;
import io.quorate.client.invocation.Requester;
import io.quorate.proto.v1.RestoreOptions;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.util.EnumSet;
import java.util.Optional;

/** A recovery target together with the options that select the timeline and the backup. */
record RestoreTarget(RequestedState state, RestoreOptions options) {
    /**
     * The prefix of the target in a request that has options. An older agent would ignore the options, but it rejects a
     * target with this prefix.
     */
    private static final String WITH_OPTIONS = "requires-newer-agent:";

    /**
     * Validates the options and combines them with the target.
     *
     * @throws IllegalArgumentException if an option is invalid or does not fit the target, with a message for the
     *     operator
     */
    static RestoreTarget of(
            RequestedState state, boolean isInclusive, Optional<String> timeline, Optional<String> backup) {
        if (isInclusive && state.kind() != Kind.LSN && state.kind() != Kind.TRANSACTION) {
            throw new IllegalArgumentException("--inclusive applies only to the targets lsn:LSN and xid:ID");
        }
        if (state.kind() == Kind.BACKUP_END && (timeline.isPresent() || backup.isPresent())) {
            throw new IllegalArgumentException(
                    "--timeline and --backup do not apply when the target is the end of a backup");
        }
        RestoreOptions.Builder options = RestoreOptions.newBuilder().setInclusive(isInclusive);
        timeline.ifPresent(number -> {
            if (!number.matches("[1-9][0-9]{0,9}") || Long.parseLong(number) > 0xFFFF_FFFFL) {
                throw new IllegalArgumentException("invalid value \"" + number
                        + "\" for --timeline: expected a decimal number from 1 to 4294967295");
            }
            options.setTimeline(Integer.parseUnsignedInt(number));
        });
        backup.ifPresent(label -> {
            if (!RequestedState.LABEL.matcher(label).matches()) {
                throw new IllegalArgumentException(
                        "invalid value \"" + label + "\" for --backup: expected a label from 'clusterctl backup list'");
            }
            options.setBackup(label);
        });
        return new RestoreTarget(state, options.build());
    }

    /** Returns the same target, bound to the backup that the operator has confirmed. An earlier agent reports none. */
    RestoreTarget from(String backup) {
        return backup.isEmpty() || state.kind() == Kind.BACKUP_END
                ? this
                : new RestoreTarget(state, options.toBuilder().setBackup(backup).build());
    }

    boolean needsCurrentAgent() {
        return hasOptions()
                || EnumSet.of(Kind.LSN, Kind.TRANSACTION, Kind.RESTORE_POINT).contains(state.kind());
    }

    /** Checks whether the agent has to read the whole archive to find the target. */
    boolean needsSearch() {
        return state.kind() == Kind.TRANSACTION || state.kind() == Kind.RESTORE_POINT;
    }

    private boolean hasOptions() {
        return !options.equals(RestoreOptions.getDefaultInstance());
    }

    UpgradeServerRequest request(boolean isDryRun) {
        return UpgradeServerRequest.newBuilder()
                .setRestore((hasOptions() ? WITH_OPTIONS : "") + state.text())
                .setRestoreOptions(options)
                .setDryRun(isDryRun)
                .setRequestedBy(Requester.name())
                .build();
    }

    String describe() {
        return state.describe(options.getInclusive())
                + (options.getTimeline() == 0 ? "" : " on timeline " + Integer.toUnsignedString(options.getTimeline()));
    }
}
