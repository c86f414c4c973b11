package io.quorate.deploy.page;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Provides the shipped alert rules and dashboard. */
public final class MonitoringFiles {
    static final Path DEPLOY = Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    public static final Path ALERTS = DEPLOY.resolve("monitoring/alerts.yml");

    private MonitoringFiles() {}

    public static List<JsonNode> rules() throws IOException {
        return new YAMLMapper().readTree(ALERTS.toFile()).findParents("alert");
    }

    /** Returns the queries of all panels, which still contain {@code $cluster}. */
    public static List<String> queries() throws IOException {
        return new ObjectMapper()
                .readTree(DEPLOY.resolve("monitoring/grafana.json").toFile())
                .findValuesAsText("expr");
    }
}
