package io.quorate.agent.config;

import java.util.ArrayList;
import java.util.List;

/** Collects configuration errors, so that all of them are reported together. */
final class Problems {
    private final List<String> sentences = new ArrayList<>();

    void add(String place, String path, String sentence) {
        sentences.add(place + ": " + (path.isEmpty() ? "" : path + ": ") + sentence);
    }

    void throwIfAny() throws ConfigException {
        if (!sentences.isEmpty()) {
            throw new ConfigException(sentences);
        }
    }
}
