package io.quorate.agent.feature.backup.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.agent.feature.backup.model.FailedVerification;
import io.quorate.agent.os.RawText;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.config.ServerContext;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Stores one failed verification in the state directory, so that its alarm survives a restart of the agent. Thread-safe. */
public final class VerificationFailures {
    private static final Pattern FORMAT =
            Pattern.compile("(\\S+) (-?[0-9]{1,19}) ([0-9]{1,15}) (true|false)\n(.*)", Pattern.DOTALL);

    private final ServerContext context;
    private final Path file;

    public VerificationFailures(ServerContext context, String fileName) {
        this.context = context;
        this.file = context.files().state().resolve(fileName);
    }

    public synchronized Optional<FailedVerification> read() throws IOException {
        return StateFile.ignoreIfDamaged(file, ISO_8859_1, VerificationFailures::parse);
    }

    private static Optional<FailedVerification> parse(String text) {
        Matcher fields = FORMAT.matcher(text);
        return fields.matches()
                ? Optional.of(new FailedVerification(
                        fields.group(1),
                        new BigInteger(fields.group(2)).longValue(),
                        Instant.ofEpochMilli(Long.parseLong(fields.group(3))),
                        Boolean.parseBoolean(fields.group(4)),
                        RawText.readable(fields.group(5))))
                : Optional.empty();
    }

    public synchronized void write(Optional<FailedVerification> failure) throws IOException {
        if (failure.isPresent()) {
            FailedVerification known = failure.get();
            context.writer()
                    .write(
                            file,
                            known.node() + " " + known.system() + " "
                                    + known.at().toEpochMilli() + " " + known.suspendsExpiry() + "\n" + known.reason());
        } else if (Files.exists(file)) {
            context.writer().delete(file);
        }
    }
}
