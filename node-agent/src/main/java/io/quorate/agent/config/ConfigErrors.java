package io.quorate.agent.config;

import java.util.ArrayList;
import java.util.List;

/** Collects configuration errors, so that all of them are reported together. */
final class ConfigErrors {
    private final List<String> messages = new ArrayList<>();

    void add(String location, String path, String message) {
        messages.add(location + ": " + (path.isEmpty() ? "" : path + ": ") + message);
    }

    void throwIfAny() throws ConfigException {
        if (!messages.isEmpty()) {
            throw new ConfigException(messages);
        }
    }
}
