package io.quorate.agent.simulation;

import java.util.function.Consumer;

/**
 * A client write that is waiting for its acknowledgement.
 *
 * @param onCompletion called once, with true if the write is acknowledged or false if its outcome is unknown
 */
record Commit(Wal record, Consumer<Boolean> onCompletion) {}
