package io.quorate.agent.http.ui;

import io.quorate.agent.http.Site;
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

/** The one file that a browser loads, with style and script in it. Its policy lets nothing else run, and nothing be fetched from elsewhere. */
final class PageFile {
    private static final List<String> SCRIPTS = List.of("words.js", "elements.js", "sections.js", "hour.js", "page.js");

    private PageFile() {}

    static Site.Sheet sheet() {
        String style = read("page.css");
        String script = SCRIPTS.stream().map(PageFile::read).collect(Collectors.joining("\n", "'use strict';\n", ""));
        String policy = "default-src 'none'; style-src " + hash(style) + "; script-src " + hash(script)
                + "; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
                + "; require-trusted-types-for 'script'";
        String text = read("page.html")
                .replace("<style></style>", "<style>" + style + "</style>")
                .replace("<script></script>", "<script>" + script + "</script>");
        return new Site.Sheet(
                Page.FOUND,
                Map.of(
                        "content-type", "text/html; charset=utf-8",
                        "content-security-policy", policy,
                        "referrer-policy", "no-referrer"),
                text);
    }

    /** A browser reads every end of a line as a line feed, before it takes the hash. */
    private static String read(String name) {
        try (InputStream file = Objects.requireNonNull(PageFile.class.getResourceAsStream(name), name)) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8).replace("\r\n", "\n");
        } catch (IOException e) {
            throw new UncheckedIOException("reading " + name + " from the agent's jar", e);
        }
    }

    private static String hash(String text) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return "'sha256-" + Base64.getEncoder().encodeToString(digest) + "'";
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }
}
