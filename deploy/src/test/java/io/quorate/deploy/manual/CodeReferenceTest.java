package io.quorate.deploy.manual;

import static io.quorate.consensus.manual.ReferencePage.code;
import static io.quorate.consensus.manual.ReferencePage.sentence;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.agent.config.AgentExit;
import io.quorate.client.invocation.ExitCode;
import io.quorate.common.EventCode;
import io.quorate.common.Hint;
import io.quorate.common.OperationCode;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.manual.ReferencePage;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the pages that list what scripts rely on: problem codes, exit codes and JSON fields. */
class CodeReferenceTest {
    private static final Path GOLDEN = Path.of("../client/src/test/resources/golden");
    private static final String NODE = "NODE";

    /** The sections of the page, each with its first code. */
    private static final TreeMap<ProblemCode, String> SECTIONS = new TreeMap<>(Map.of(
            ProblemCode.NOT_INITIALIZED, "cluster",
            ProblemCode.NODE_UNREACHABLE, "node",
            ProblemCode.POSTGRES_STOPPED, "server",
            ProblemCode.NOT_STREAMING, "replication",
            ProblemCode.RESTART_PENDING, "configuration",
            ProblemCode.XID_LIMIT, "health",
            ProblemCode.ARCHIVE_STUCK, "backup",
            ProblemCode.OPERATION_IN_PROGRESS, "notes",
            ProblemCode.UNKNOWN, "other"));

    /** Hints that are not specific to a code. The page explains the cause and the remedy of such a code itself. */
    private static final List<Hint> GENERAL_HINTS =
            List.of(Hint.NONE, ProblemCode.UNKNOWN.hint(NODE), ProblemCode.OPERATION_FAILED.hint(NODE));

    @Test
    void every_problem_code_is_listed_with_its_severity_and_remedy() throws IOException {
        Map<String, List<ReferencePage.Entry>> sections = new TreeMap<>();
        for (ProblemCode problem : ProblemCode.values()) {
            String text = "**" + sentence(problem.summary()) + "** Severity: "
                    + problem.harm().severity() + ".";
            Hint hint = problem.hint(NODE);
            boolean isGeneral = GENERAL_HINTS.contains(hint);
            if (!isGeneral) {
                text += hint.commands().contains(hint.text())
                        ? " Run " + code(hint.text()) + "."
                        : " " + sentence(hint.text());
            }
            sections.computeIfAbsent(SECTIONS.floorEntry(problem).getValue(), section -> new ArrayList<>())
                    .add(new ReferencePage.Entry(code(problem.id()), text, isGeneral));
        }
        ReferencePage page = ReferencePage.named("problem-codes.md");
        sections.forEach(page::entries);
        page.table(
                        "operations",
                        List.of("Code", "The agent is"),
                        Stream.of(OperationCode.values())
                                .map(operation -> List.of(code(operation.id()), operation.summary()))
                                .toList())
                .table(
                        "events",
                        List.of("Code", "Summary"),
                        Stream.of(EventCode.values())
                                .map(event -> List.of(code(event.id()), event.summary()))
                                .toList())
                .check();
    }

    @Test
    void every_exit_code_is_listed() throws IOException {
        List<String> headings = List.of("Code", "Meaning", "What to do");
        ReferencePage.named("exit-codes.md")
                .table(
                        "clusterctl",
                        headings,
                        ExitCode.all().entrySet().stream()
                                .map(exit -> List.of(exit.getKey().strip(), ReferencePage.prose(exit.getValue())))
                                .toList())
                .table(
                        "quorate-agent",
                        headings,
                        Stream.of(AgentExit.values())
                                .map(exit ->
                                        List.of(Integer.toString(exit.code()), ReferencePage.prose(exit.meaning())))
                                .toList())
                .check();
    }

    @Test
    void every_field_of_the_recorded_json_output_is_listed() throws IOException {
        Set<String> fields = new TreeSet<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(GOLDEN, "*.json")) {
            for (Path file : files) {
                collectFields(new ObjectMapper().readTree(file.toFile()), fields);
            }
        }
        String tables = Files.readString(Path.of("docs/reference/json.md")).replaceAll("(?s)```.*?```", "");

        assertThat(fields).isNotEmpty().isSubsetOf(tables.split("\\W+", -1));
        ReferencePage.named("json.md")
                .section("status", "```json\n" + Files.readString(GOLDEN.resolve("status-healthy.json")) + "```")
                .check();
    }

    private static void collectFields(JsonNode node, Set<String> fields) {
        node.fieldNames().forEachRemaining(fields::add);
        for (JsonNode child : node) {
            // The keys of this object are the names of PostgreSQL parameters.
            if (!child.equals(node.get("parameters"))) {
                collectFields(child, fields);
            }
        }
    }
}
