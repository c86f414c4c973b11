package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Replaces the configuration files in the data directory of an isolated copy, and restores the original ones. */
public record CopyConfiguration(Path data, DurableFiles writer) {
    private static final String HEADER = "# An isolated copy, written by quorate-agent restore-copy.\n";
    private static final String TRUST = "local all all trust\n";
    private static final String CONFIG = "postgresql.conf";
    private static final String HBA = "pg_hba.conf";
    private static final String IDENT = "pg_ident.conf";
    private static final String ORIGINAL = ".original";
    /** Ends with the file that identifies a copy, so that an interrupted {@link #revert} can be repeated. */
    private static final List<String> FILES = List.of(ServerFiles.AUTO_CONFIG, HBA, IDENT, "quorate.settings", CONFIG);

    /** Writes the settings into the data directory, so that a later start by hand is isolated too. */
    public void isolate(Map<String, String> settings) throws IOException {
        for (String name : FILES) {
            renameIfPresent(name, name + ORIGINAL);
        }
        StringBuilder text = new StringBuilder(HEADER);
        settings.forEach((name, value) -> text.append(ConfigText.setting(name, value)));
        writer.write(data.resolve(CONFIG), text.toString());
        writer.write(data.resolve(HBA), TRUST);
        writer.write(data.resolve(IDENT), "");
    }

    /** Adds raw pg_hba.conf rules and pg_ident.conf mappings for TCP connections, after {@link #isolate}. */
    public void admit(String rules, String mappings) throws IOException {
        writer.write(data.resolve(HBA), RawText.bytes(TRUST + rules));
        writer.write(data.resolve(IDENT), RawText.bytes(mappings));
    }

    /** Restores the files of the backup if this is a copy. A file that the backup did not have is emptied. */
    void revert() throws IOException {
        if (!startsWith(CONFIG, HEADER)) {
            return;
        }
        if (startsWith(HBA, TRUST) && Files.size(data.resolve(HBA)) == TRUST.length()) {
            writer.write(data.resolve(HBA), "");
        }
        for (String name : FILES) {
            renameIfPresent(name + ORIGINAL, name);
        }
        if (startsWith(CONFIG, HEADER)) {
            writer.write(data.resolve(CONFIG), "");
        }
    }

    private boolean startsWith(String name, String text) throws IOException {
        return Files.exists(data.resolve(name))
                && RawText.read(data.resolve(name)).startsWith(text);
    }

    private void renameIfPresent(String from, String to) throws IOException {
        if (Files.exists(data.resolve(from), LinkOption.NOFOLLOW_LINKS)) {
            writer.rename(data.resolve(from), data.resolve(to));
        }
    }
}
