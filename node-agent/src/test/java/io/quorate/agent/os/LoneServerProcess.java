package io.quorate.agent.os;

import java.util.List;
import java.util.Optional;

/** The processes of a server that has only one, in a directory that stays where it is. */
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
