package io.quorate.client.output;

import io.quorate.proto.v1.RetainedData;
import java.util.function.LongFunction;

/** Describes the return to a retained data directory. */
public final class RetainedText {
    private final String node;
    private final RetainedData data;
    private final String stoppedAt;

    /**
     * Creates a description of the data that the given node has retained.
     *
     * @param time formats milliseconds since the Unix epoch
     */
    public RetainedText(String node, RetainedData data, LongFunction<String> time) {
        this.stoppedAt = time.apply(data.getStoppedAtMs());
        this.node = node;
        this.data = data;
    }

    /** Returns two lines: what the cluster returns to, and what is lost. */
    public String consequences() {
        return "The cluster returns to its state at " + stoppedAt + " (PostgreSQL " + data.getVersion()
                + "), which is retained in " + data.getPath() + " on " + node + ".\n"
                + "Clients lose every change that was committed since then. The current data is retained on " + node
                + ", and the standbys are cloned again.\n";
    }
}
