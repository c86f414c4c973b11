package io.quorate.agent.os;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** The ways in which storage damages one file. Unlike an agent, they do not replace its inode. */
public enum FileFault {
    MISSING,
    HALVED,
    ZEROED,
    FLIPPED_BIT;

    public void applyTo(Path file) throws IOException {
        byte[] content = Files.readAllBytes(file);
        switch (this) {
            case MISSING -> Files.delete(file);
            case HALVED -> Files.write(file, Arrays.copyOf(content, content.length / 2));
            case ZEROED -> Files.write(file, new byte[content.length]);
            case FLIPPED_BIT -> Files.write(file, flipped(content));
        }
    }

    /** Changes the last digit if there is one, because no parser notices that. */
    private static byte[] flipped(byte[] content) {
        int at = content.length - 1;
        while (at > 0 && !Character.isDigit(content[at])) {
            at--;
        }
        if (at >= 0) {
            content[at] = (byte) (content[at] ^ 1);
        }
        return content;
    }
}
