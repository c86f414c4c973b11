package io.quorate.deploy.page;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.consensus.ports.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Debian's Chromium in headless mode, controlled through chromedriver (W3C WebDriver). It resolves no host names, so it
 * can reach only this machine.
 */
public final class Browser implements AutoCloseable {
    private static final Path DRIVER = Path.of("/usr/bin/chromedriver");
    private static final Path PICTURES = Path.of(System.getProperty("basedir", ""), "target", "page-pictures");
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final List<String> OPTIONS = List.of(
            "--headless",
            // The sandbox is not available to root, and the browser shows only our own page.
            "--no-sandbox",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--remote-debugging-pipe",
            "--no-proxy-server",
            "--disable-background-networking",
            "--disable-component-update",
            "--hide-scrollbars",
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1");

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Process driver;
    private final Thread onExit = new Thread(this::kill);
    private String address;

    /** A screen size and color scheme on which a page is checked. */
    public enum Screen {
        PHONE_LIGHT(390, 844, "light"),
        PHONE_DARK(390, 844, "dark"),
        DESK_LIGHT(1200, 900, "light"),
        DESK_DARK(1200, 900, "dark");

        private final int width;
        private final int height;
        private final String scheme;

        Screen(int width, int height, String scheme) {
            this.width = width;
            this.height = height;
            this.scheme = scheme;
        }
    }

    private Browser(Process driver, int port) {
        this.driver = driver;
        this.address = "http://127.0.0.1:" + port;
        Runtime.getRuntime().addShutdownHook(onExit);
    }

    public static Browser start(Path directory) throws IOException {
        return start(directory, List.of("/usr/bin/chromium"));
    }

    /**
     * Starts a browser with the given command.
     *
     * @param chromium the command and its arguments, none of which may contain spaces
     */
    public static Browser start(Path directory, List<String> chromium) throws IOException {
        assertThat(DRIVER)
                .as("install the packages chromium and chromium-driver, or run deploy/local/verify --all as root")
                .isExecutable();
        Path home = Files.createTempDirectory(directory, "browser");
        Path program = Files.writeString(
                home.resolve("chromium"), "#!/bin/sh\nexec " + String.join(" ", chromium) + " \"$@\"\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        int port = FreePorts.next();
        ProcessBuilder builder = new ProcessBuilder(DRIVER.toString(), "--port=" + port)
                .redirectErrorStream(true)
                .redirectOutput(home.resolve("log").toFile());
        builder.environment().putAll(Map.of("HOME", home.toString(), "TMPDIR", home.toString()));
        Browser browser = new Browser(builder.start(), port);
        try {
            browser.begin(program);
            return browser;
        } catch (RuntimeException | Error e) {
            browser.close();
            throw e;
        }
    }

    private void begin(Path program) {
        Awaitility.await("chromedriver listens")
                .atMost(TIMEOUT)
                .ignoreException(UncheckedIOException.class)
                .until(() -> send(request("/status").GET()).path("ready").asBoolean());
        Map<String, Object> wanted = Map.of(
                "goog:chromeOptions", Map.of("binary", program.toString(), "args", OPTIONS),
                "goog:loggingPrefs", Map.of("browser", "SEVERE"));
        JsonNode session = post("/session", Map.of("capabilities", Map.of("alwaysMatch", wanted)));
        address += "/session/" + session.path("sessionId").asText();
    }

    public void open(String url) {
        post("/url", Map.of("url", url));
    }

    /** Opens another window and switches to it. The earlier windows stay visible. */
    public void openWindow() {
        String window =
                post("/window/new", Map.of("type", "window")).path("handle").asText();
        post("/window", Map.of("handle", window));
    }

    /** Runs the script in the page of each window. */
    public List<JsonNode> inEachWindow(String script) {
        List<JsonNode> results = new ArrayList<>();
        for (JsonNode window : send(request("/window/handles").GET())) {
            post("/window", Map.of("handle", window.asText()));
            results.add(run(script));
        }
        return results;
    }

    /**
     * Runs a script in the current page and returns its result.
     *
     * @param script the body of a JavaScript function
     */
    public JsonNode run(String script, Object... arguments) {
        return post("/execute/sync", Map.of("script", script, "args", List.of(arguments)));
    }

    /** Runs the script before the scripts of each page that is opened from now on. */
    void runFirst(String script) {
        devTools("Page.addScriptToEvaluateOnNewDocument", Map.of("source", script));
    }

    /** Returns the visible text of each element that matches the selector. */
    public List<String> texts(String selector) {
        List<String> texts = new ArrayList<>();
        run("return [...document.querySelectorAll(arguments[0])].map(each => each.innerText)", selector)
                .forEach(text -> texts.add(text.asText().replaceAll("\\s+", " ").strip()));
        return texts;
    }

    public String text(String selector) {
        return String.join("\n", texts(selector));
    }

    public void awaitText(String selector, String expected) {
        await(selector + " says '" + expected + "'", () -> text(selector).contains(expected));
    }

    /** Waits for the condition, and otherwise fails with the text of the page. */
    public void await(String what, Callable<Boolean> condition) {
        try {
            Awaitility.await(what)
                    .atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(200))
                    .until(condition);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "timed out waiting for: " + what + "\n" + text("body") + "\n" + consoleErrors(), e);
        }
    }

    /** Clicks the element as a user would. */
    public void click(String selector) {
        JsonNode found = post("/element", Map.of("using", "css selector", "value", selector));
        post("/element/" + found.elements().next().asText() + "/click", Map.of());
    }

    /** Returns the content of the clipboard. */
    String clipboard() {
        devTools("Browser.grantPermissions", Map.of("permissions", List.of("clipboardReadWrite")));
        return run("return navigator.clipboard.readText()").asText();
    }

    /**
     * Returns the script errors and content security policy violations since the last call. Network errors, such as an
     * agent that does not answer, are ignored.
     */
    public List<String> consoleErrors() {
        List<String> consoleErrors = new ArrayList<>();
        for (JsonNode entry : post("/se/log", Map.of("type", "browser"))) {
            if (!entry.path("source").asText().equals("network")) {
                consoleErrors.add(entry.path("message").asText());
            }
        }
        return consoleErrors;
    }

    public void use(Screen screen) {
        devTools(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", screen.width, "height", screen.height, "deviceScaleFactor", 1, "mobile", false));
        devTools(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", screen.scheme))));
    }

    /**
     * Asserts on each screen that the page does not overflow horizontally and uses the requested color scheme. Saves a
     * screenshot of each to {@code target/page-pictures}.
     */
    public void checkOnAllScreens(String name) throws IOException {
        Files.createDirectories(PICTURES);
        for (Screen screen : Screen.values()) {
            use(screen);
            String file = name + "-" + screen.name().toLowerCase(Locale.ROOT).replace('_', '-') + ".png";
            String picture =
                    devTools("Page.captureScreenshot", Map.of()).path("data").asText();
            Files.write(PICTURES.resolve(file), Base64.getDecoder().decode(picture));
            assertThat(run("return document.documentElement.scrollWidth").asInt())
                    .as("width of " + file)
                    .isLessThanOrEqualTo(screen.width);
            int red = run("return +getComputedStyle(document.body).backgroundColor.match(/\\d+/)[0]")
                    .asInt();
            assertThat(red < 128 ? "dark" : "light").isEqualTo(screen.scheme);
        }
        assertThat(consoleErrors()).isEmpty();
    }

    private JsonNode devTools(String command, Map<String, Object> parameters) {
        return post("/goog/cdp/execute", Map.of("cmd", command, "params", parameters));
    }

    private JsonNode post(String path, Map<String, ?> body) {
        return send(request(path)
                .POST(HttpRequest.BodyPublishers.ofString(JSON.valueToTree(body).toString())));
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(address + path)).timeout(TIMEOUT);
    }

    private JsonNode send(HttpRequest.Builder request) {
        try {
            HttpResponse<String> answer = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
            assertThat(answer.statusCode())
                    .as("%s: %s", answer.uri(), answer.body())
                    .isEqualTo(200);
            return JSON.readTree(answer.body()).path("value");
        } catch (IOException e) {
            throw new UncheckedIOException("asking chromedriver", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while asking chromedriver", e);
        }
    }

    @Override
    public void close() {
        Runtime.getRuntime().removeShutdownHook(onExit);
        kill();
    }

    /** Kills the browser and waits for it to exit, because its directory is removed next. */
    private void kill() {
        List<ProcessHandle> all = Stream.concat(driver.descendants(), Stream.of(driver.toHandle()))
                .toList();
        all.forEach(ProcessHandle::destroyForcibly);
        Awaitility.await("the browser has exited")
                .atMost(TIMEOUT)
                .until(() -> all.stream()
                        .allMatch(process -> process.info().command().isEmpty()));
    }
}
