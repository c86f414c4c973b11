package io.quorate.agent.feature.backup.engine;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;

/** Reads the output of {@code pgbackrest repo-ls --output=json} one entry at a time, because it can list millions of files. */
final class RepositoryListing {
    private RepositoryListing() {}

    /** Receives the regular files of a listing. */
    @FunctionalInterface
    interface Visitor {
        /**
         * Receives one file.
         *
         * @param path the path relative to the directory that was listed
         */
        void file(String path, long bytes, Instant modified);
    }

    /**
     * Parses a listing, and passes each regular file to the visitor.
     *
     * @throws IOException if the listing is malformed or truncated; pgBackRest exits with 0 when it cannot write its
     *     output
     */
    static void read(InputStream json, Visitor visitor) throws IOException {
        // Each path is a field name, and the parser would otherwise keep those in a table.
        ObjectMapper mapper = new ObjectMapper(JsonFactory.builder()
                .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                .build());
        try (JsonParser parser = mapper.createParser(json)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new IOException("unexpected output of pgbackrest repo-ls: expected a JSON object");
            }
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                String path = parser.currentName();
                if (parser.nextToken() != JsonToken.START_OBJECT) {
                    throw new IOException("unexpected output of pgbackrest repo-ls for \"" + path + "\"");
                }
                JsonNode entry = mapper.readTree(parser);
                if (entry.path("type").asText().equals("file")) {
                    long seconds = Math.max(0, Math.min(entry.path("time").asLong(), Instant.MAX.getEpochSecond()));
                    visitor.file(path, entry.path("size").asLong(), Instant.ofEpochSecond(seconds));
                }
            }
        }
    }
}
