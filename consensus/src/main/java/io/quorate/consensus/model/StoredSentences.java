package io.quorate.consensus.model;

import io.quorate.common.LegacyText;
import io.quorate.common.PromotionCause;
import io.quorate.consensus.model.ReasonFields.Flag;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Derives the {@link ReasonFields} of a record that has only a sentence, when that record enters the cluster state. */
public final class StoredSentences {
    private static final Pattern RELIED_ON = naming(LegacyText::reliedOnPromise, "$");
    private static final Pattern EXPECTED = naming(LegacyText::expectsAllWal, "");
    private static final ReasonFields PARSED = parsed(PromotionCause.UNKNOWN);

    private StoredSentences() {}

    public static ReasonFields ofGrant(Optional<ReasonFields> stored, String reason) {
        return stored.orElseGet(() -> {
            PromotionCause cause = LegacyText.promotionCause(reason);
            boolean isRequested = switch (cause) {
                case FORCED_FAILOVER, RESTORE, UNKNOWN -> true;
                case SWITCHOVER -> !namesAgent(reason);
                case LEASE_RELEASED -> isRequestedRelease(reason);
                case BOOTSTRAP, ADOPTION, LEASE_EXPIRED, NO_LEASE_HOLDER, RESTART -> false;
            };
            return parsed(cause)
                    .with(Flag.REQUESTED, isRequested)
                    .relyingOn(
                            nodes(RELIED_ON, reason).findFirst(),
                            nodes(EXPECTED, reason).toList());
        });
    }

    public static ReasonFields ofVacancy(Optional<ReasonFields> stored, String reason) {
        return stored.orElseGet(() -> PARSED.with(Flag.REQUESTED, isRequestedRelease(reason))
                .with(Flag.DECLARED_DOWN, reason.startsWith(Vacancy.declaredDownReason("")))
                .with(Flag.SUSPECTED, reason.equals(Vacancy.SUSPECTED_REASON))
                .with(Flag.OPERATION_FAILED, LegacyText.isOperationFailure(reason))
                .with(Flag.ADDRESSES_CHANGED, reason.startsWith(LegacyText.ADDRESSES_CHANGED_BY)));
    }

    public static ReasonFields ofSwitchover(Optional<ReasonFields> stored, String requestedBy) {
        return stored.orElseGet(() -> PARSED.with(Flag.REQUESTED, !namesAgent(requestedBy))
                .with(Flag.ACCEPTS_SLOT_LOSS, requestedBy.endsWith(LegacyText.ACCEPTS_SLOT_LOSS)));
    }

    private static ReasonFields parsed(PromotionCause cause) {
        return new ReasonFields(cause, Set.of(), Optional.empty(), List.of(), false);
    }

    private static boolean isRequestedRelease(String reason) {
        return reason.contains(LegacyText.RELEASED_FOR_SWITCHOVER) && !namesAgent(reason);
    }

    private static boolean namesAgent(String text) {
        return Stream.of(LegacyText.FOR_FAILBACK, LegacyText.FOR_FULL_DISK, LegacyText.FOR_NODE_STOP)
                .anyMatch(text::contains);
    }

    /** Returns a pattern for the phrase, with the node name as its group. */
    private static Pattern naming(UnaryOperator<String> phrase, String end) {
        return Pattern.compile("\\Q" + phrase.apply("\\E([^ )]+)\\Q") + "\\E" + end);
    }

    private static Stream<NodeId> nodes(Pattern phrase, String reason) {
        return phrase.matcher(reason)
                .results()
                .map(match -> match.group(1))
                .filter(NodeId::isValid)
                .map(NodeId::new);
    }
}
