package io.quorate.agent.api.http.ui;

import io.quorate.agent.api.http.Site;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Builds the single HTML file that a browser loads, with inline style and script. Its content security policy forbids
 * any other script, and any request to another origin.
 */
final class PageFile {
    private static final String DIRECTORY = "/io/quorate/agent/http/ui/";
    private static final List<String> SCRIPTS = List.of("words.js", "elements.js", "sections.js", "hour.js", "page.js");

    private PageFile() {}

    static Site.Response response() {
        String style = read("page.css");
        String script = SCRIPTS.stream().map(PageFile::read).collect(Collectors.joining("\n", "'use strict';\n", ""));
        String policy = "default-src 'none'; style-src " + hash(style) + "; script-src " + hash(script)
                + "; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
                + "; require-trusted-types-for 'script'";
        String text = read("page.html")
                .replace("<style></style>", "<style>" + style + "</style>")
                .replace("<script></script>", "<script>" + script + "</script>");
        return new Site.Response(
                Page.OK,
                Map.of(
                        "content-type", "text/html; charset=utf-8",
                        "content-security-policy", policy,
                        "referrer-policy", "no-referrer"),
                text);
    }

    /**
     * Reads a resource and normalizes its line endings, because a browser converts them to line feeds before it
     * computes the hash.
     */
    private static String read(String name) {
        try (InputStream file = Objects.requireNonNull(PageFile.class.getResourceAsStream(DIRECTORY + name), name)) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8).replace("\r\n", "\n");
        } catch (IOException e) {
            throw new UncheckedIOException("could not read resource " + name + " from the agent's JAR file", e);
        }
    }

    private static String hash(String text) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return "'sha256-" + Base64.getEncoder().encodeToString(digest) + "'";
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available, although every JDK must support it", e);
        }
    }
}
