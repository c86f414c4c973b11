package io.quorate.agent.core.observation;

/** The work that the disks under all volumes of a server have recently completed, according to the kernel. */
public record DiskWork(Verdict verdict, long operationsPerSecond, long bytesPerSecond) {
    /** What the kernel's counters say about slow flushes. */
    public enum Verdict {
        /** The disks do enough work to explain the delay. */
        SATURATED,
        /** A control group limits the server's I/O. */
        THROTTLED,
        /** Flushes complete slowly, although the disks have almost nothing to do. */
        DEFECTIVE,
        INCONCLUSIVE
    }

    public String describe() {
        return operationsPerSecond + " operations and " + bytesPerSecond / 1000 + " kB per second";
    }
}
