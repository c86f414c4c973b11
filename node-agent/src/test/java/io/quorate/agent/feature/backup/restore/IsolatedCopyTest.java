package io.quorate.agent.feature.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerAccount;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class IsolatedCopyTest {
    @Test
    void the_tablespaces_of_data_that_was_moved_away_are_not_deleted(@TempDir Path root) throws Exception {
        Path directory = root.resolve("copy");
        Path table =
                Files.createDirectories(directory.resolve("tablespaces/fast")).resolve("16384");
        Files.writeString(table, "rows");
        Files.writeString(directory.resolve("quorate-copy"), "");
        IsolatedCopy copy = new IsolatedCopy(
                new IsolatedCopy.Request(directory, root.resolve("bin"), "postgres", Optional.empty()),
                new ServerAccount(List.of(), List.of("postgres")));

        ActionResult<List<String>> refused = copy.remove();

        assertThat(table).exists();
        assertThat(((ActionResult.Failed<List<String>>) refused).reason()).contains("may still use");

        Files.createDirectory(directory.resolve("data"));
        assertThat(copy.remove()).isInstanceOf(ActionResult.Done.class);
        assertThat(directory).doesNotExist();
    }
}
