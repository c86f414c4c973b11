package io.quorate.agent.postgres.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.format.DatabaseDirectory;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.consensus.model.Lsn;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FileCopiesTest {
    private static final int MAGIC_OF_17 = 0xD116;
    private static final int BASE = 1663;
    private static final int SPACE = 20000;
    private static final int TEMPLATE = 1;

    private final List<WalRecord> wal = new ArrayList<>();

    @Test
    void a_copy_is_harmless_unless_its_template_changes_afterwards() {
        change(TEMPLATE);
        create(2, TEMPLATE);
        change(2);
        assertThat(damageAfterClone()).isEmpty();

        change(TEMPLATE);
        assertThat(damageAfterClone().orElseThrow()).contains("database with OID 2,", "CREATE DATABASE at 0/1 ");
    }

    @Test
    void a_dropped_copy_is_harmless_but_passes_its_damage_to_its_own_copies() {
        create(2, TEMPLATE);
        create(3, 2);
        change(TEMPLATE);
        create(4, 3);
        drop(2);
        drop(3);
        assertThat(damageAfterClone().orElseThrow()).contains("database with OID 4,", "CREATE DATABASE at 0/0 ");

        drop(4);
        assertThat(damageAfterClone()).isEmpty();
    }

    @Test
    void after_a_crash_only_the_changes_that_can_have_reached_the_disk_count() {
        create(2, TEMPLATE);
        change(TEMPLATE);
        assertThat(damage(FileCopies.forCrashRecovery(new Lsn(1)))).isEmpty();
        assertThat(damage(FileCopies.forCrashRecovery(new Lsn(2)))).isPresent();
    }

    @Test
    void an_unfinished_move_damages_an_online_copy_but_not_a_crashed_server() {
        database(0x00, 2, SPACE, 2, BASE);
        assertThat(damageAfterClone().orElseThrow()).contains("ALTER DATABASE SET TABLESPACE");
        assertThat(damage(FileCopies.forCrashRecovery(new Lsn(1)))).isEmpty();

        drop(2);
        assertThat(damage(FileCopies.forCrashRecovery(new Lsn(1)))).isEmpty();
        assertThat(damage(FileCopies.forCrashRecovery(new Lsn(2)))).isPresent();
    }

    private void create(int database, int template) {
        database(0x00, database, BASE, template, BASE);
    }

    private void drop(int database) {
        database(0x20, database, 1, BASE);
    }

    private void database(int info, int... fields) {
        ByteBuffer data = ByteBuffer.allocate(fields.length * Integer.BYTES).order(ByteOrder.nativeOrder());
        Arrays.stream(fields).forEach(data::putInt);
        add(WalRecord.Kind.DATABASE, info, data, Optional.empty());
    }

    private void change(int database) {
        add(WalRecord.Kind.OTHER, 0, ByteBuffer.allocate(0), Optional.of(new DatabaseDirectory(BASE, database)));
    }

    private void add(WalRecord.Kind kind, int info, ByteBuffer data, Optional<DatabaseDirectory> changed) {
        wal.add(new WalRecord(
                new Lsn(wal.size()), new Lsn(wal.size() + 1L), kind, info, 0, data, MAGIC_OF_17, changed));
    }

    private Optional<String> damageAfterClone() {
        return damage(FileCopies.forOnlineCopy(new Lsn(Long.MAX_VALUE)));
    }

    private Optional<String> damage(FileCopies copies) {
        boolean _ = wal.stream().allMatch(copies::read);
        return copies.damage();
    }
}
