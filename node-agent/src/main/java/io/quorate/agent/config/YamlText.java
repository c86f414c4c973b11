package io.quorate.agent.config;

import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Reads the text of a configuration file. The file must be UTF-8, except for comments, which may be in any encoding.
 */
public final class YamlText {
    private static final Pattern COMMENT = Pattern.compile("(?s)(^|\\s)#.*");
    private static final String NO_BREAK_SPACE = "\u00A0";

    private YamlText() {}

    static String read(Path file) throws IOException, ConfigException {
        return of(file, RawText.read(file));
    }

    /**
     * Validates the encoding and returns the decoded text.
     *
     * @param raw the content of the file, as read by {@link RawText}
     * @throws ConfigException with the first line that contains invalid or invisible characters and would be misread
     */
    public static String of(Path file, String raw) throws ConfigException {
        int number = 0;
        for (String line : raw.split("\n", -1)) {
            number++;
            String content = COMMENT.matcher(line).replaceFirst("");
            if (!RawText.isUtf8(content) || content.indexOf('\0') >= 0) {
                throw problem(file, number, "the line is not valid UTF-8 text: save the file as UTF-8");
            }
            if (RawText.readable(content).contains(NO_BREAK_SPACE)) {
                throw problem(
                        file,
                        number,
                        "the line contains a no-break space (U+00A0), which YAML does not treat as white space: replace it with a normal space");
            }
        }
        return RawText.readable(raw);
    }

    private static ConfigException problem(Path file, int line, String what) {
        return new ConfigException(List.of(file + ":" + line + ": " + what));
    }
}
