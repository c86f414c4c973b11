package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.consensus.model.DatabaseReplacement;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** Reads a standby image as a stream, with one part in memory at a time. */
final class ImageDownload extends InputStream {
    private final ImageSource source;
    private final DatabaseReplacement replacement;
    private final Consumer<String> progress;
    private ByteBuffer part;
    private long received;

    ImageDownload(ImageSource source, DatabaseReplacement replacement, byte[] firstPart, Consumer<String> progress) {
        this.source = source;
        this.replacement = replacement;
        this.progress = progress;
        this.part = ByteBuffer.wrap(firstPart);
        this.received = firstPart.length;
    }

    long received() {
        return received;
    }

    @Override
    public int read() throws IOException {
        return hasMore() ? Byte.toUnsignedInt(part.get()) : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length > 0 && !hasMore()) {
            return -1;
        }
        int count = Math.min(length, part.remaining());
        part.get(target, offset, count);
        return count;
    }

    private boolean hasMore() throws IOException {
        if (!part.hasRemaining()) {
            part = ByteBuffer.wrap(source.read(replacement, received)
                    .orElseThrow(() -> new IOException(replacement.holder() + " no longer has the standby image")));
            received += part.remaining();
            progress.accept((received >> 20) + " MB received from " + replacement.holder());
        }
        return part.hasRemaining();
    }
}
