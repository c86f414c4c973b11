package io.quorate.chaos.report;

import java.util.ArrayDeque;
import java.util.Deque;

/** Builds markup with balanced elements and escaped text. Not thread-safe. */
final class Markup {
    private final StringBuilder text = new StringBuilder();
    private final Deque<String> open = new ArrayDeque<>();

    /**
     * Opens an element.
     *
     * @param attributes alternating attribute names and values
     */
    Markup open(String tag, String... attributes) {
        tag(tag, attributes);
        text.append('>');
        open.push(tag);
        return this;
    }

    /** Closes the most recently opened element. */
    Markup close() {
        text.append("</").append(open.pop()).append(">");
        return this;
    }

    Markup newLine() {
        text.append('\n');
        return this;
    }

    Markup text(String content) {
        text.append(escaped(content));
        return this;
    }

    /** Writes an element that contains only text. */
    Markup element(String tag, String content, String... attributes) {
        return open(tag, attributes).text(content).close();
    }

    /** Writes a self-closing element, which must be an HTML void element or an SVG element. */
    Markup empty(String tag, String... attributes) {
        tag(tag, attributes);
        text.append("/>");
        return this;
    }

    private void tag(String tag, String... attributes) {
        text.append('<').append(tag);
        for (int i = 0; i < attributes.length; i += 2) {
            text.append(' ').append(attributes[i]).append("=\"");
            text.append(escaped(attributes[i + 1])).append('"');
        }
    }

    private static String escaped(String content) {
        StringBuilder escaped = new StringBuilder();
        for (int i = 0; i < content.length(); i++) {
            char c = content.charAt(i);
            switch (c) {
                case '&' -> escaped.append("&amp;");
                case '<' -> escaped.append("&lt;");
                case '>' -> escaped.append("&gt;");
                case '"' -> escaped.append("&quot;");
                // XML text must not contain control characters.
                default -> escaped.append(c < ' ' && c != '\n' && c != '\t' ? '\uFFFD' : c);
            }
        }
        return escaped.toString();
    }

    @Override
    public String toString() {
        if (!open.isEmpty()) {
            throw new IllegalStateException("unclosed elements: " + open);
        }
        return text.toString();
    }
}
