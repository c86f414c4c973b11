package io.quorate.agent.postgres.rewind;

import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.WalReader;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Reads the flushed WAL of a rewind's source, or its archive, without adding segments to this node's WAL. */
public final class SourcePages implements WalReader.Pages<OperationFailed>, AutoCloseable {
    private final SourceWal source;
    private long loaded = -1;
    private byte[] chunk = new byte[0];
    private String archivedName = "";
    private Optional<FileChannel> archived = Optional.empty();

    public SourcePages(SourceWal source) {
        this.source = source;
    }

    @Override
    public boolean read(long address, ByteBuffer page) throws IOException, OperationFailed, InterruptedException {
        long start = address - address % SourceWal.CHUNK_BYTES;
        String name = source.nameOf(address / source.segmentBytes());
        if (start != loaded && !name.equals(archivedName)) {
            load(name, start);
        }
        if (name.equals(archivedName)) {
            return archived.orElseThrow().read(page, address % source.segmentBytes()) == page.capacity();
        }
        page.put(chunk, (int) (address - start), page.capacity());
        return true;
    }

    private void load(String name, long start) throws IOException, OperationFailed, InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        try {
            chunk = source.chunk(name, start % source.segmentBytes()).orElseGet(() -> new byte[0]);
        } catch (SQLException e) {
            throw new IOException("could not read WAL segment " + name + " on the primary: " + FailureText.of(e), e);
        }
        loaded = start;
        if (chunk.length < SourceWal.CHUNK_BYTES) {
            close();
            // The open file stays readable after the fetch has removed it.
            source.removedWal().fetch(List.of(name), (segment, file) -> archived = Optional.of(FileChannel.open(file)));
            archivedName = name;
        }
    }

    @Override
    public void close() throws IOException {
        if (archived.isPresent()) {
            archived.get().close();
        }
    }
}
