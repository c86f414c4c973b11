package io.quorate.agent.postgres.format;

import io.quorate.consensus.model.Lsn;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A WAL record, decoded as far as recovery targets and rejoins need it. The layouts are those of
 * PostgreSQL 13 to 19.
 *
 * @param end where the next record can start
 * @param headerXid the transaction that wrote it
 * @param data the main data; empty for {@link Kind#OTHER}
 * @param pageMagic identifies the version of the WAL format
 * @param changedDirectory the directory of the pages that it changes; empty if it changes none, or only as a
 *     read-only query does, by setting hint bits or pruning dead rows
 */
public record WalRecord(
        Lsn start,
        Lsn end,
        Kind kind,
        int info,
        int headerXid,
        ByteBuffer data,
        int pageMagic,
        Optional<DatabaseDirectory> changedDirectory) {
    /** The greatest length of the first block reference, up to the end of the database's OID. */
    static final int BLOCK_REFERENCE_BYTES = 19;

    private static final int MAX_BLOCK_ID = 32;
    private static final int BLOCK_HAS_IMAGE = 0x10;
    private static final int IMAGE_HAS_HOLE = 1;
    private static final int IMAGE_FOR_HINT = 0xA0;
    private static final int HEAP2 = 9;
    private static final int PRUNE = 0x10;
    static final Instant POSTGRES_EPOCH = Instant.parse("2000-01-01T00:00:00Z");

    private static final int HAS_INFO = 0x80;
    private static final int HAS_DATABASE = 1;
    private static final int HAS_SUBTRANSACTIONS = 1 << 1;
    private static final int HAS_RELATIONS = 1 << 2;
    private static final int HAS_INVALIDATIONS = 1 << 3;
    private static final int HAS_TWO_PHASE = 1 << 4;
    private static final int HAS_DROPPED_STATISTICS = 1 << 8;

    public enum Kind {
        COMMIT,
        ABORT,
        RESTORE_POINT,
        SHUTDOWN_CHECKPOINT,
        ONLINE_CHECKPOINT,
        /** Starts the timeline of a promoted standby. A recovery from a backup starts its timeline with a shutdown checkpoint. */
        END_OF_RECOVERY,
        SWITCH,
        FILE_CREATION,
        TRUNCATION,
        /** Creates or removes the directory of a database. */
        DATABASE,
        OTHER;

        static Kind of(int resourceManager, int info) {
            if (resourceManager == 0) {
                return switch (info & 0xF0) {
                    case 0x00 -> SHUTDOWN_CHECKPOINT;
                    case 0x10 -> ONLINE_CHECKPOINT;
                    case 0x40 -> SWITCH;
                    case 0x70 -> RESTORE_POINT;
                    case 0x90 -> END_OF_RECOVERY;
                    default -> OTHER;
                };
            }
            if (resourceManager == 2) {
                return switch (info & 0xF0) {
                    case 0x10 -> FILE_CREATION;
                    case 0x20 -> TRUNCATION;
                    default -> OTHER;
                };
            }
            if (resourceManager == 4) {
                return DATABASE;
            }
            return switch (resourceManager == 1 ? info & 0x70 : -1) {
                case 0x00, 0x30 -> COMMIT;
                case 0x20, 0x40 -> ABORT;
                default -> OTHER;
            };
        }
    }

    /** Decodes the beginning of a record (xlogrecord.h). The buffer needs to reach only to the field that is read. */
    public record Header(ByteBuffer bytes) {
        public static final int BYTES = 24;

        /** In a checkpoint record, a short data header and the redo position follow. */
        public static final int BYTES_WITH_REDO = BYTES + 2 + Long.BYTES;

        public Header {
            bytes.order(ByteOrder.nativeOrder());
        }

        public int totalLength() {
            return bytes.getInt(0);
        }

        public long previous() {
            return bytes.getLong(8);
        }

        int info() {
            return Byte.toUnsignedInt(bytes.get(16));
        }

        Kind kind() {
            return Kind.of(Byte.toUnsignedInt(bytes.get(17)), info());
        }

        /**
         * Decodes the first block reference, which begins the body. All pages of one record belong to the same relation.
         *
         * @param body the first {@link #BLOCK_REFERENCE_BYTES} of the body
         */
        Optional<DatabaseDirectory> changedDirectory(ByteBuffer body, int pageMagic) {
            boolean hasBlock = totalLength() > BYTES && Byte.toUnsignedInt(body.get(0)) <= MAX_BLOCK_ID;
            boolean setsHintBits = bytes.get(17) == 0 && (info() & 0xF0) == IMAGE_FOR_HINT;
            // From PostgreSQL 19 on, pruning can also change the visibility map.
            boolean onlyPrunes = bytes.get(17) == HEAP2 && (info() & 0x70) == PRUNE && pageMagic <= WalPage.MAGIC_OF_18;
            if (!hasBlock || setsHintBits || onlyPrunes) {
                return Optional.empty();
            }
            int at = 4;
            if ((body.get(1) & BLOCK_HAS_IMAGE) != 0) {
                int image = body.get(8);
                boolean isCompressed = (image & (pageMagic > WalPage.MAGIC_OF_14 ? 0x1C : 0x02)) != 0;
                at += isCompressed && (image & IMAGE_HAS_HOLE) != 0 ? 7 : 5;
            }
            return Optional.of(new DatabaseDirectory(
                    Integer.toUnsignedLong(body.getInt(at)), Integer.toUnsignedLong(body.getInt(at + 4))));
        }

        public boolean isCheckpoint() {
            return kind() == Kind.SHUTDOWN_CHECKPOINT || kind() == Kind.ONLINE_CHECKPOINT;
        }

        public Lsn redo() {
            return new Lsn(bytes.getLong(BYTES_WITH_REDO - Long.BYTES));
        }
    }

    /** Skips the headers in front of the main data. The decoded kinds of record have no block references. */
    static ByteBuffer mainData(byte[] body) {
        int at = 0;
        while (at < body.length) {
            int id = Byte.toUnsignedInt(body[at]);
            at += switch (id) {
                case 255 -> 2;
                case 253 -> 3;
                default -> 5;
            };
            if (id >= 254) {
                break;
            }
        }
        int start = Math.min(at, body.length);
        return ByteBuffer.wrap(body, start, body.length - start).slice().order(ByteOrder.nativeOrder());
    }

    public boolean isCommit() {
        return kind == Kind.COMMIT;
    }

    /** Checks whether recovery can stop here for a target time. */
    public boolean endsTransaction() {
        return kind == Kind.COMMIT || kind == Kind.ABORT;
    }

    public boolean isCheckpoint() {
        return kind == Kind.SHUTDOWN_CHECKPOINT || kind == Kind.ONLINE_CHECKPOINT;
    }

    public boolean hasTime() {
        return endsTransaction() || isCheckpoint() || kind == Kind.RESTORE_POINT || kind == Kind.END_OF_RECOVERY;
    }

    /** Returns the time at which the record was written. The time of a checkpoint is truncated to seconds. */
    public Instant time() {
        return isCheckpoint()
                ? Instant.ofEpochSecond(data.getLong(checkpointTimeAt()))
                : POSTGRES_EPOCH.plus(data.getLong(0), ChronoUnit.MICROS);
    }

    int checkpointTimeAt() {
        return pageMagic > WalPage.MAGIC_OF_18 ? 72 : 64;
    }

    /** Checks whether this is the checkpoint with which a recovery from a backup has started a timeline. */
    public boolean endsRestore() {
        return kind == Kind.SHUTDOWN_CHECKPOINT && data.getInt(8) != data.getInt(12);
    }

    public boolean startsTimeline() {
        return kind == Kind.END_OF_RECOVERY || endsRestore();
    }

    /** Returns the timeline that was replayed last, if the record {@link #startsTimeline}. */
    public long previousTimeline() {
        return Integer.toUnsignedLong(data.getInt(12));
    }

    /** Returns the next transaction ID of a checkpoint, with its epoch. */
    public long nextTransaction() {
        return data.getLong(pageMagic > WalPage.MAGIC_OF_18 ? 32 : 24);
    }

    /** Returns the name of a restore point. */
    public String name() {
        byte[] name = new byte[64];
        data.get(8, name);
        int length = 0;
        while (length < name.length && name[length] != 0) {
            length++;
        }
        return new String(name, 0, length, StandardCharsets.UTF_8);
    }

    /** Returns the transaction that ends here. For a prepared transaction, that is not the one that wrote the record. */
    public int transaction() {
        if (!has(HAS_TWO_PHASE)) {
            return headerXid;
        }
        int at = subtransactionsAt();
        at = skip(at, HAS_SUBTRANSACTIONS, 4);
        at = skip(at, HAS_RELATIONS, 12);
        at = skip(at, HAS_DROPPED_STATISTICS, pageMagic > WalPage.MAGIC_OF_17 ? 16 : 12);
        return data.getInt(skip(at, HAS_INVALIDATIONS, 16));
    }

    public boolean hasSubtransaction(int xid) {
        int at = subtransactionsAt();
        return has(HAS_SUBTRANSACTIONS)
                && IntStream.rangeClosed(1, data.getInt(at)).anyMatch(index -> data.getInt(at + 4 * index) == xid);
    }

    /**
     * The creation, truncation or removal of a relation's main fork.
     *
     * @param file the file node; 0 for all relations in the directory
     * @param firstBlock the first block that a truncation removes, and otherwise -1
     */
    public record StorageChange(long tablespace, long database, long file, long firstBlock) {
        public DatabaseDirectory directory() {
            return new DatabaseDirectory(tablespace, database);
        }
    }

    /** The copy of a database's directory, which replay repeats (dbase_redo in dbcommands.c). */
    public record DirectoryCopy(DatabaseDirectory from, DatabaseDirectory to) {
        public boolean isMove() {
            return from.database() == to.database();
        }
    }

    public Optional<DirectoryCopy> directoryCopy() {
        return kind == Kind.DATABASE && (info & 0xF0) == 0
                ? Optional.of(new DirectoryCopy(directoryAt(8), directoryAt(0)))
                : Optional.empty();
    }

    public List<DatabaseDirectory> removedDirectories() {
        return removesDatabase()
                ? IntStream.range(0, data.getInt(4))
                        .mapToObj(index -> new DatabaseDirectory(unsigned(8 + 4 * index), unsigned(0)))
                        .toList()
                : List.of();
    }

    private boolean removesDatabase() {
        return kind == Kind.DATABASE && (info & 0xF0) == (pageMagic > WalPage.MAGIC_OF_14 ? 0x20 : 0x10);
    }

    private DatabaseDirectory directoryAt(int at) {
        return new DatabaseDirectory(unsigned(at + 4), unsigned(at));
    }

    public List<StorageChange> storageChanges() {
        if (endsTransaction() && has(HAS_RELATIONS)) {
            int at = skip(subtransactionsAt(), HAS_SUBTRANSACTIONS, 4);
            return IntStream.range(0, data.getInt(at))
                    .mapToObj(index -> change(at + 4 + 12 * index, -1))
                    .toList();
        }
        // The conditions select the main fork.
        return switch (kind) {
            case FILE_CREATION -> data.getInt(12) == 0 ? List.of(change(0, -1)) : List.of();
            case TRUNCATION -> (data.getInt(16) & 1) != 0 ? List.of(change(4, unsigned(0))) : List.of();
            case DATABASE ->
                (removesDatabase() ? removedDirectories() : List.of(directoryAt(0)))
                        .stream()
                                .map(directory ->
                                        new StorageChange(directory.tablespace(), directory.database(), 0, -1))
                                .toList();
            default -> List.of();
        };
    }

    private StorageChange change(int at, long firstBlock) {
        return new StorageChange(unsigned(at), unsigned(at + 4), unsigned(at + 8), firstBlock);
    }

    private long unsigned(int at) {
        return Integer.toUnsignedLong(data.getInt(at));
    }

    private int subtransactionsAt() {
        return has(HAS_DATABASE) ? 20 : 12;
    }

    private int skip(int at, int flag, int elementBytes) {
        return has(flag) ? at + 4 + data.getInt(at) * elementBytes : at;
    }

    private boolean has(int flag) {
        return (info & HAS_INFO) != 0 && (data.getInt(8) & flag) != 0;
    }
}
