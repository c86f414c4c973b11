package io.quorate.agent.postgres.datadir;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts csvlog and jsonlog records to the lines that PostgreSQL writes to standard error, so that the agent needs
 * only one way to find an error. The text may begin and end within a record, which is then skipped. See "Error
 * Reporting and Logging" in the PostgreSQL manual for the formats.
 */
final class StructuredLog {
    private static final Pattern CSV_START =
            Pattern.compile("^[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9:.]{12} [^,\n]{1,10},", Pattern.MULTILINE);
    private static final int PID = 3;
    private static final int SEVERITY = 11;
    private static final int MESSAGE = 13;
    private static final int DETAIL = 14;

    private StructuredLog() {}

    static String fromJson(String text) {
        ObjectMapper mapper = new ObjectMapper();
        StringBuilder plain = new StringBuilder();
        for (String line : text.lines().filter(each -> each.startsWith("{")).toList()) {
            try {
                JsonNode fields = mapper.readTree(line);
                plain.append(lines(
                        fields.path("pid").asText(),
                        fields.path("error_severity").asText(),
                        fields.path("message").asText(),
                        fields.path("detail").asText()));
            } catch (JsonProcessingException incomplete) {
                // The logging collector is still writing this record.
            }
        }
        return plain.toString();
    }

    static String fromCsv(String text) {
        StringBuilder plain = new StringBuilder();
        Matcher start = CSV_START.matcher(text);
        int next = 0;
        while (start.find(next)) {
            List<String> fields = new ArrayList<>();
            next = readRecord(text, start.start(), fields);
            if (fields.size() > DETAIL) {
                plain.append(lines(fields.get(PID), fields.get(SEVERITY), fields.get(MESSAGE), fields.get(DETAIL)));
            }
        }
        return plain.toString();
    }

    /** Adds the complete fields of the record that begins at the given index, and returns the index after it. */
    private static int readRecord(String text, int start, List<String> fields) {
        StringBuilder field = new StringBuilder();
        boolean isQuoted = false;
        for (int at = start; at < text.length(); at++) {
            char next = text.charAt(at);
            if (next == '"') {
                // The second of two adjacent quotes is a literal one.
                if (!isQuoted && text.charAt(at - 1) == '"') {
                    field.append(next);
                }
                isQuoted = !isQuoted;
            } else if (isQuoted || (next != ',' && next != '\n')) {
                field.append(next);
            } else {
                fields.add(field.toString());
                field.setLength(0);
                if (next == '\n') {
                    return at + 1;
                }
            }
        }
        return text.length();
    }

    private static String lines(String pid, String severity, String message, String detail) {
        return line(pid, severity, message) + (detail.isEmpty() ? "" : line(pid, "DETAIL", detail));
    }

    private static String line(String pid, String label, String text) {
        return "[" + pid + "] " + label + ":  " + text.replace("\n", "\n\t") + "\n";
    }
}
