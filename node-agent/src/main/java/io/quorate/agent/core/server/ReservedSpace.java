package io.quorate.agent.core.server;

import java.nio.file.Path;

/**
 * Disk space that must stay free. An agent that has less than this for its Raft log exits, and its server stops with
 * it.
 *
 * @param directory any directory on the volume
 */
public record ReservedSpace(Path directory, long bytes) {}
