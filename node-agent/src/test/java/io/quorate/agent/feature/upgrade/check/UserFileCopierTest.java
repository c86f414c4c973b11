package io.quorate.agent.feature.upgrade.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UserFileCopierTest {
    @TempDir
    private Path directory;

    private Path file(String path) throws IOException {
        Path file = directory.resolve(path);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, path);
    }

    @Test
    void copies_user_files_but_not_the_files_of_the_old_version() throws IOException {
        file("old/conf/memory.conf");
        file("old/conf/by-host/a.conf");
        file("old/conf.d/more.conf");
        file("old/base/1/1259");
        file("old/pg_xact/0000");
        file("old/log/today.log");
        Files.createSymbolicLink(directory.resolve("old/certificates"), Path.of("../certificates"));
        Files.createDirectories(directory.resolve("certificates"));
        Path fresh = directory.resolve("new");
        Files.createDirectories(fresh.resolve("base"));

        new UserFileCopier(DurableFiles.ofAgent()).copy(directory.resolve("old"), fresh);

        assertThat(fresh.resolve("conf/memory.conf")).hasContent("old/conf/memory.conf");
        assertThat(fresh.resolve("conf/by-host/a.conf")).exists();
        assertThat(fresh.resolve("conf.d/more.conf")).exists();
        assertThat(fresh.resolve("certificates")).isSymbolicLink();
        assertThat(fresh.resolve("base")).isEmptyDirectory();
        assertThat(fresh.resolve("pg_xact")).doesNotExist();
        assertThat(fresh.resolve("log")).doesNotExist();
    }
}
