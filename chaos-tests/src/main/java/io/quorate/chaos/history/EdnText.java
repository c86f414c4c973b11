package io.quorate.chaos.history;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Writes the result of {@link PlainForm} in Clojure's data notation EDN (github.com/edn-format/edn), on one line. */
final class EdnText {
    private final StringBuilder text = new StringBuilder();

    private EdnText() {}

    static String of(Map<String, @Nullable Object> event) {
        EdnText edn = new EdnText();
        String before = "{";
        for (Map.Entry<String, @Nullable Object> entry : event.entrySet()) {
            edn.text.append(before);
            edn.value(new Keyword(entry.getKey()));
            edn.text.append(' ');
            edn.value(entry.getValue());
            before = ", ";
        }
        return edn.text.append('}').toString();
    }

    static String ofValue(@Nullable Object value) {
        EdnText edn = new EdnText();
        edn.value(value);
        return edn.text.toString();
    }

    private void value(@Nullable Object value) {
        switch (value) {
            case Keyword keyword -> text.append(':').append(keyword.name());
            case List<?> list -> list(list);
            case Map<?, ?> map -> map(map);
            case Number _, Boolean _ -> text.append(value);
            case null -> text.append("nil");
            default -> string(value.toString());
        }
    }

    private void list(List<?> list) {
        text.append('[');
        for (int i = 0; i < list.size(); i++) {
            text.append(i == 0 ? "" : " ");
            value(list.get(i));
        }
        text.append(']');
    }

    private void map(Map<?, ?> map) {
        String before = "{";
        for (Map.Entry<?, ?> entry : map.entrySet()) {
            text.append(before);
            value(entry.getKey());
            text.append(' ');
            value(entry.getValue());
            before = ", ";
        }
        text.append(map.isEmpty() ? "{}" : "}");
    }

    /**
     * Writes a string using only the escapes that EDN defines. EDN readers reject JSON's other escapes, and accept
     * every other character literally.
     */
    private void string(String string) {
        text.append('"');
        string.chars().forEach(c -> {
            switch (c) {
                case '"' -> text.append("\\\"");
                case '\\' -> text.append("\\\\");
                case '\n' -> text.append("\\n");
                case '\r' -> text.append("\\r");
                case '\t' -> text.append("\\t");
                default -> text.append((char) c);
            }
        });
        text.append('"');
    }
}
