package io.quorate.agent.postgres.datadir;

/**
 * A directory that lacks its part of the data.
 *
 * @param mountPoint the mount point that is awaited, or else the one on which the directory lies now
 */
public record MissingVolume(NeededDirectory directory, Cause cause, String mountPoint) {
    /** Why the data is missing, which decides what the agent does about it. */
    public enum Cause {
        /** The volume is not mounted. The agent waits for it. */
        UNMOUNTED,
        /** A separate volume is mounted, but does not have the data. The agent clones the node. */
        REPLACED,
        /** The data has been removed from a volume that is still there. */
        REMOVED,
        /** The volume is mounted, but the directory cannot be read. The data may be intact. */
        UNREADABLE,
        /** The agent has never seen the data, so the directory may be a mount point without its volume. It is not cloned into. */
        UNKNOWN
    }
}
