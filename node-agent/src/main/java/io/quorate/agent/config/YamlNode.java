package io.quorate.agent.config;

import java.util.List;
import java.util.Map;

/**
 * A node of a YAML document, with the number of the line on which it starts, counted from 1. Scalars are kept as text,
 * because each setting parses its own value.
 */
sealed interface YamlNode {

    int line();

    /** Returns a description of the node for error messages, such as {@code 'text'} or {@code a list}. */
    String description();

    /**
     * A YAML mapping.
     *
     * @param entries the entries in document order
     */
    record Section(int line, Map<String, YamlNode> entries) implements YamlNode {
        @Override
        public String description() {
            return "a section";
        }
    }

    record Sequence(int line, List<YamlNode> items) implements YamlNode {
        @Override
        public String description() {
            return "a list";
        }
    }

    record Scalar(int line, String text) implements YamlNode {
        @Override
        public String description() {
            return "'" + text + "'";
        }
    }

    /** A key without a value. */
    record Empty(int line) implements YamlNode {
        @Override
        public String description() {
            return "empty";
        }
    }
}
