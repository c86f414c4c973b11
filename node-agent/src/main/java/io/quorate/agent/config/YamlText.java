package io.quorate.agent.config;

import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The text of a configuration file: UTF-8, but for comments, which may be what any editor has made of them. */
public final class YamlText {
    private static final Pattern COMMENT = Pattern.compile("(?s)(^|\\s)#.*");
    private static final String NO_BREAK_SPACE = "\u00A0";

    private YamlText() {}

    static String read(Path file) throws IOException, ConfigException {
        return of(file, RawText.read(file));
    }

    /**
     * @param raw what stands in the file, as {@link RawText} says
     * @throws ConfigException naming the first line that would be misread, for a reason that nobody sees
     */
    public static String of(Path file, String raw) throws ConfigException {
        int number = 0;
        for (String line : raw.split("\n", -1)) {
            number++;
            String content = COMMENT.matcher(line).replaceFirst("");
            if (!RawText.isUtf8(content) || content.indexOf('\0') >= 0) {
                throw problem(file, number, "is not text in UTF-8: save the file so");
            }
            if (RawText.readable(content).contains(NO_BREAK_SPACE)) {
                throw problem(file, number, "has a no-break space (U+00A0), which is no blank here: type it anew");
            }
        }
        return RawText.readable(raw);
    }

    private static ConfigException problem(Path file, int line, String what) {
        return new ConfigException(List.of(file + ":" + line + ": " + what));
    }
}
