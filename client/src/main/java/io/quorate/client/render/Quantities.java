package io.quorate.client.render;

import io.quorate.common.ByteText;
import java.util.Locale;

/** Numbers as people read them. */
final class Quantities {
    private static final double MS_PER_SECOND = 1_000.0;

    private Quantities() {}

    static String bytes(long count) {
        return ByteText.of(count);
    }

    static String seconds(long milliseconds) {
        return String.format(Locale.ROOT, "%.1f s", milliseconds / MS_PER_SECOND);
    }
}
