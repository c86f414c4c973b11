package io.quorate.common.status;

import io.quorate.common.PoolState;
import io.quorate.proto.v1.PoolCondition;
import java.util.Arrays;

/** Converts the state of a pool to and from protobuf. */
public final class PoolConditions {
    private PoolConditions() {}

    /** Returns the matching state, which is unknown for a condition of a later version. */
    public static PoolState fromProto(PoolCondition condition) {
        return Arrays.stream(PoolState.values())
                .filter(state -> toProto(state) == condition)
                .findFirst()
                .orElse(PoolState.UNKNOWN);
    }

    public static PoolCondition toProto(PoolState state) {
        return PoolCondition.valueOf("POOL_CONDITION_" + state.name());
    }
}
