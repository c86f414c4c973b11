package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import java.util.zip.CRC32C;

/** Marks raw text with a checksum in its first line, so that Quorate can recognize a file that the operator has not edited. */
record SealedText(String comment) {
    String seal(String body) {
        CRC32C checksum = new CRC32C();
        checksum.update(RawText.bytes(body));
        return comment + " Checksum: " + Long.toHexString(checksum.getValue()) + "\n" + body;
    }

    boolean isIntact(String text) {
        return text.equals(seal(text.substring(text.indexOf('\n') + 1)));
    }
}
