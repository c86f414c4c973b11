package io.quorate.client.view;

import io.quorate.proto.v1.MemberStatus;
import java.util.Optional;

/**
 * One member as the status shows it.
 *
 * @deprecated Use {@link io.quorate.common.status.MemberView}.
 */
@Deprecated
public record MemberView(
        String name,
        MemberRole role,
        Optional<MemberState> state,
        Optional<Integer> timeline,
        Optional<String> lsn,
        Optional<Long> lagBytes,
        Optional<String> upstream,
        Optional<String> endpoint,
        Optional<String> postgres,
        Optional<String> operation,
        Optional<String> cause) {
    public static MemberView of(MemberStatus member) {
        var view = io.quorate.common.status.MemberView.of(member);
        return new MemberView(
                view.name(),
                MemberRole.of(view.role()),
                view.state().map(MemberState::of),
                view.timeline(),
                view.lsn(),
                view.lagBytes(),
                view.upstream(),
                view.endpoint(),
                view.postgres(),
                view.operation(),
                view.cause());
    }

    /** Returns true if the member is known to be in the given state. */
    public boolean isIn(MemberState expected) {
        return state.filter(expected::equals).isPresent();
    }
}
