package io.quorate.agent.postgres.config;

import io.quorate.agent.core.fencing.StartLock;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the {@code ALTER SYSTEM} settings that change when a rebuild, a rewind or an upgrade gives this node the
 * primary's {@code postgresql.auto.conf}. Only their names are reported, because a value may be a secret.
 */
public final class ReplacedAutoConfig {
    private static final Logger LOG = LoggerFactory.getLogger(ReplacedAutoConfig.class);

    private final ServerContext context;
    private final Optional<String> previous;

    private ReplacedAutoConfig(ServerContext context, Optional<String> previous) {
        this.context = context;
        this.previous = previous;
    }

    /** Remembers the file of a data directory that is about to be replaced. A node without data has nothing to report. */
    public static ReplacedAutoConfig of(ServerContext context, Path data) throws IOException {
        return new ReplacedAutoConfig(context, read(data));
    }

    /** Compares the file of the new data directory, and saves the previous file if a setting differs. */
    public void report(Path data, String operation) throws IOException {
        if (previous.isEmpty()) {
            return;
        }
        Map<String, String> before = settings(previous.get());
        Map<String, String> after = settings(read(data).orElse(""));
        List<String> changed = Stream.concat(before.keySet().stream(), after.keySet().stream())
                .filter(name -> !Objects.equals(before.get(name), after.get(name)))
                .distinct()
                .sorted()
                .toList();
        if (changed.isEmpty()) {
            return;
        }
        Path saved = context.files().state().resolve(ServerFiles.AUTO_CONFIG + ".replaced");
        context.writer().write(saved, RawText.bytes(previous.get()));
        String text = "the " + operation + " gave this node the ALTER SYSTEM settings of the primary, which changed "
                + String.join(", ", changed) + "; the previous settings are in " + saved;
        LOG.atWarn().addKeyValue("node", context.settings().node()).log("{}", text);
        context.problems().noteTemporarily(ProblemCode.ALTER_SYSTEM_REPLACED.remark(text));
    }

    /** Returns empty for a file that damaged data has lost or made unreadable, which must not prevent its rebuild. */
    private static Optional<String> read(Path data) throws IOException {
        Path file = data.resolve(ServerFiles.AUTO_CONFIG);
        return Files.isRegularFile(file) && Files.isReadable(file)
                ? Optional.of(StartLock.without(RawText.read(file)))
                : Optional.empty();
    }

    private static Map<String, String> settings(String text) {
        Map<String, String> settings = new HashMap<>();
        for (String line : ConfigText.lines(AutoConfig.clean(text).kept())) {
            ConfigText.nameIn(line).ifPresent(name -> settings.put(name, ConfigText.valueIn(line)));
        }
        return settings;
    }
}
