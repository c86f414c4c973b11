package io.quorate.agent.postgres.format;

import io.quorate.consensus.model.Lsn;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Decodes the file {@code state} of a replication slot (slot.h). */
public final class SlotState {
    private static final int DATABASE = 80;
    private static final int RESTART_LSN = 96;

    private SlotState() {}

    /** Returns true if the slot belongs to no database. Returns false for a truncated file. */
    public static boolean isPhysical(byte[] state) {
        return state.length >= DATABASE + Integer.BYTES
                && ByteBuffer.wrap(state).getInt(DATABASE) == 0;
    }

    public static Lsn restartLsn(byte[] state) {
        return new Lsn(ByteBuffer.wrap(state).order(ByteOrder.nativeOrder()).getLong(RESTART_LSN));
    }
}
