package io.quorate.agent.postgres.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Covers page and segment boundaries and damaged WAL. FileFormatsIT reads the WAL of real servers. */
class WalReaderTest {
    private static final int SEGMENT = 4 * WalPage.DEFAULT_BYTES;

    private final ByteBuffer wal = ByteBuffer.allocate(16 * SEGMENT).order(ByteOrder.nativeOrder());
    private final List<Long> starts = new ArrayList<>();

    private void pageHeader(int flags, int remaining) {
        int at = wal.position();
        wal.putShort(at + 2, (short) flags).putLong(at + 8, at).putInt(at + 16, remaining);
        wal.position(at + (at % SEGMENT == 0 ? 40 : 24));
    }

    private void append(int length) {
        ByteBuffer record = ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
        record.putInt(0, length).put(17, (byte) 10);
        CRC32C checksum = new CRC32C();
        checksum.update(record.array(), 24, length - 24);
        checksum.update(record.array(), 0, 20);
        record.putInt(20, (int) checksum.getValue());
        for (int i = 0; i < length; i++) {
            if (wal.position() % WalPage.DEFAULT_BYTES == 0) {
                pageHeader(i == 0 ? 0 : 1, length - i);
            }
            if (i == 0) {
                starts.add((long) wal.position());
            }
            wal.put(record.get(i));
        }
        wal.position((wal.position() + 7) & ~7);
    }

    private void fill(Random random) {
        while (wal.position() < 12 * SEGMENT) {
            append(24 + random.nextInt(random.nextInt(20) == 0 ? 2 * SEGMENT : 500));
        }
    }

    private List<Long> read(long from) throws Exception {
        WalReader<IOException> reader = new WalReader<>(
                (address, page) -> {
                    page.put(wal.array(), (int) address, WalPage.DEFAULT_BYTES);
                    return true;
                },
                SEGMENT,
                new Lsn(from));
        List<Long> found = new ArrayList<>();
        for (Optional<WalRecord> next = reader.next(); next.isPresent(); next = reader.next()) {
            found.add(next.get().start().value());
        }
        return found;
    }

    @Test
    void reading_can_start_in_any_segment() throws Exception {
        fill(new Random(1));
        for (int segment = 0; segment < 12; segment++) {
            long from = (long) segment * SEGMENT;
            assertThat(read(from))
                    .isEqualTo(starts.stream().filter(start -> start >= from).toList());
        }
    }

    @ParameterizedTest
    @CsvSource({"0xD118, 8", "0xD122, 4"})
    void a_record_that_a_crash_has_left_incomplete_is_skipped(int magic, int flag) throws Exception {
        append(100);
        append(WalPage.DEFAULT_BYTES);
        starts.remove(1);
        wal.position(WalPage.DEFAULT_BYTES);
        wal.putShort(wal.position(), (short) magic);
        pageHeader(flag, 0);
        append(1000);

        assertThat(read(0)).isEqualTo(starts);
    }

    @Test
    void damage_ends_the_wal_and_never_yields_a_wrong_record() throws Exception {
        Random random = new Random(2);
        fill(random);
        for (int i = 0; i < 1000; i++) {
            int at = (int) (long) starts.get(random.nextInt(starts.size())) + random.nextInt(64);
            byte before = wal.get(at);
            wal.put(at, (byte) random.nextInt());
            List<Long> found = read(0);
            assertThat(found).isEqualTo(starts.subList(0, found.size()));
            wal.put(at, before);
        }
    }
}
