package io.quorate.agent.postgres.config;

import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Handles the parameter {@code quorate.epoch}, which shows the epoch that a server belongs to. Applications can use it
 * as a fencing token for resources outside the database. Quorate makes no decisions based on it.
 */
public final class EpochSetting {
    public static final String NAME = "quorate.epoch";

    private static final Pattern FORM = Pattern.compile(Pattern.quote(NAME) + " = '([0-9]{1,19})'\n");

    private EpochSetting() {}

    static String text(Epoch epoch) {
        return ConfigText.setting(NAME, epoch.toString());
    }

    /**
     * Reads the epoch from the file. An unparsable file yields no epoch, which is safe: a number that is too low makes
     * an application reject a primary, and never accept an old one.
     */
    public static Epoch lastIn(Path file) throws IOException {
        try {
            Matcher matcher = FORM.matcher(new String(SmallFiles.readAllBytes(file), StandardCharsets.ISO_8859_1));
            return matcher.matches() ? of(Optional.of(matcher.group(1))) : Epoch.NONE;
        } catch (NoSuchFileException beforeTheFirst) {
            return Epoch.NONE;
        }
    }

    /** Parses the value that a session shows. Returns no epoch if the value is not a number. */
    public static Epoch of(Optional<String> shown) {
        try {
            long number = shown.map(Long::parseLong).orElse(0L);
            return number < 0 ? Epoch.NONE : new Epoch(number);
        } catch (NumberFormatException notANumber) {
            return Epoch.NONE;
        }
    }
}
