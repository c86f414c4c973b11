package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.UserDefinedFileAttributeView;

/**
 * Makes an agent accept a copy of its data directory as the original. An agent correctly treats a copy as a new
 * incarnation whose election promises are void. Tests that permanently replace the original with a copy use this class
 * to update the incarnation record.
 */
public final class DataIncarnation {
    private DataIncarnation() {}

    /**
     * Updates the incarnation record to match the files in the node's current data directory.
     *
     * @param node the directory of a stopped node
     */
    public static void carryOver(Path node) throws IOException {
        Path record = node.resolve("state/postgres/incarnation");
        Path version = node.resolve("data/PG_VERSION");
        Path control = node.resolve("data/global/pg_control");
        String before = Files.readString(record);
        String identity = "inode=" + Files.getAttribute(version, "unix:ino") + " changed="
                + ((FileTime) Files.getAttribute(version, "unix:ctime")).toInstant() + " control="
                + Files.getAttribute(control, "unix:ino") + " system=";
        String after = before.replaceFirst("inode=\\S+ changed=\\S+ control=\\S+ system=", identity);
        assertThat(after).as("the updated record in " + record).contains(identity);
        // The agent would otherwise take the edit for damage, and undo it.
        UserDefinedFileAttributeView attributes =
                Files.getFileAttributeView(record, UserDefinedFileAttributeView.class);
        if (attributes.list().contains("quorate.checksum")) {
            attributes.delete("quorate.checksum");
        }
        Files.writeString(record, after, StandardOpenOption.TRUNCATE_EXISTING);
    }
}
