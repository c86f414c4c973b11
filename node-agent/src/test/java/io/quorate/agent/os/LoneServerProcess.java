package io.quorate.agent.os;

import java.util.List;
import java.util.Optional;

/** Represents a server that consists of a single process and whose data directory is never moved. */
public interface LoneServerProcess extends ServerProcesses {
    @Override
    default boolean isKnownToGuards() {
        return true;
    }

    @Override
    default Optional<String> displacedTo() {
        return Optional.empty();
    }

    @Override
    default boolean isAlive(long pid) {
        return postmaster().equals(Optional.of(pid));
    }

    @Override
    default List<Long> all() {
        return postmaster().stream().toList();
    }
}
