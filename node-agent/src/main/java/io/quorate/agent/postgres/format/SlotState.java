package io.quorate.agent.postgres.format;

import io.quorate.consensus.model.Lsn;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Decodes and changes the file {@code state} of a replication slot (slot.h). */
public final class SlotState {
    private static final int CHECKSUM = 4;
    private static final int VERSION = 8;
    private static final int DATABASE = 80;
    private static final int RESTART_LSN = 96;
    private static final int SYNCED = 193;
    private static final int FAILOVER = 194;

    /** The file version of PostgreSQL 17 to 19, and the size of such a file. */
    private static final int VERSION_WITH_FAILOVER = 5;

    private static final int SIZE_WITH_FAILOVER = 200;

    private SlotState() {}

    /** Returns true if the slot belongs to no database. Returns false for a truncated file. */
    public static boolean isPhysical(byte[] state) {
        return state.length >= DATABASE + Integer.BYTES
                && ByteBuffer.wrap(state).getInt(DATABASE) == 0;
    }

    public static Lsn restartLsn(byte[] state) {
        return new Lsn(ByteBuffer.wrap(state).order(ByteOrder.nativeOrder()).getLong(RESTART_LSN));
    }

    /**
     * Returns the file of a failover slot with the flag {@code synced} set. The result is empty if the flag is set
     * already, for any other slot, and for a damaged file.
     */
    public static Optional<byte[]> asSynchronized(byte[] state) {
        byte[] changed = state.clone();
        ByteBuffer fields = ByteBuffer.wrap(changed).order(ByteOrder.nativeOrder());
        if (!isFailover(state) || state[SYNCED] != 0) {
            return Optional.empty();
        }
        changed[SYNCED] = 1;
        fields.putInt(CHECKSUM, checksum(changed));
        return Optional.of(changed);
    }

    /** Returns true for the intact file of a failover slot. */
    public static boolean isFailover(byte[] state) {
        ByteBuffer fields = ByteBuffer.wrap(state).order(ByteOrder.nativeOrder());
        return state.length == SIZE_WITH_FAILOVER
                && fields.getInt(VERSION) == VERSION_WITH_FAILOVER
                && fields.getInt(CHECKSUM) == checksum(state)
                && state[FAILOVER] != 0;
    }

    private static int checksum(byte[] state) {
        CRC32C checksum = new CRC32C();
        checksum.update(state, VERSION, state.length - VERSION);
        return (int) checksum.getValue();
    }
}
