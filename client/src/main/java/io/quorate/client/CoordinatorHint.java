package io.quorate.client;

import java.util.Optional;

/** The coordinator as reported by an agent that is not the coordinator, in the form {@code name host:port}. */
record CoordinatorHint(String name, Endpoint endpoint) {
    /**
     * Parses a hint. Returns empty if the agent knows of no coordinator, or uses a format that this client does not
     * understand.
     */
    static Optional<CoordinatorHint> parse(String text) {
        int space = text.strip().indexOf(' ');
        if (space < 0) {
            return Optional.empty();
        }
        String name = text.strip().substring(0, space);
        try {
            return Optional.of(new CoordinatorHint(
                    name, Endpoint.parse(text.strip().substring(space).strip())));
        } catch (IllegalArgumentException notAnEndpoint) {
            // Without an address, the search continues as if no coordinator were known.
            return Optional.empty();
        }
    }
}
