package io.quorate.agent.feature.backup.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.postgres.datadir.OperationFailed;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests changing the system identifier in synthetic control files. BackupIT in the deploy module covers real data. */
class NewIdentityTest {
    private static final int SIZE = 8192;

    private static byte[] control(int contentLength) {
        byte[] file = new byte[SIZE];
        byte[] content = new byte[contentLength];
        new Random(contentLength).nextBytes(content);
        System.arraycopy(content, 0, file, 0, contentLength);
        ByteBuffer.wrap(file).order(ByteOrder.nativeOrder()).putInt(contentLength, sum(file, contentLength));
        return file;
    }

    private static int sum(byte[] file, int length) {
        CRC32C sum = new CRC32C();
        sum.update(file, 0, length);
        return (int) sum.getValue();
    }

    /** PostgreSQL versions differ in the fields that follow the first ones, so several lengths are tested. */
    @ParameterizedTest
    @ValueSource(ints = {200, 288, 296, 304})
    void only_system_timelines_and_checksum_change(int length) throws OperationFailed {
        byte[] before = control(length);

        byte[] after = NewIdentity.withSystemIdentifier(before, 42);

        ByteBuffer file = ByteBuffer.wrap(after).order(ByteOrder.nativeOrder());
        assertThat(file.getLong(0)).isEqualTo(42);
        assertThat(file.getInt(48)).isEqualTo(1);
        assertThat(file.getInt(52)).isEqualTo(1);
        assertThat(file.getInt(length)).isEqualTo(sum(after, length));
        System.arraycopy(before, 0, after, 0, 8);
        System.arraycopy(before, 48, after, 48, 8);
        System.arraycopy(before, length, after, length, 4);
        assertThat(after).isEqualTo(before);
    }

    @Test
    void a_damaged_file_is_refused() {
        byte[] damaged = control(288);
        damaged[100]++;
        assertThatThrownBy(() -> NewIdentity.withSystemIdentifier(damaged, 42)).isInstanceOf(OperationFailed.class);
    }
}
