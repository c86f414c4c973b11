package io.quorate.agent.postgres.fitness;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.FitnessMemory;
import io.quorate.consensus.model.NodeId;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts a {@link FitnessMemory} to and from text. Each line has URL-encoded fields, separated by spaces. A finding begins with its type
 * and its owner, which is a node or the writer. Lines of an unknown type or kind are skipped, because a later version may add them.
 */
public final class FitnessFile {
    /** No node can have this name. */
    private static final String WRITER = "*";

    private FitnessFile() {}

    public static String format(FitnessMemory memory) {
        List<String> lines = new ArrayList<>();
        memory.systemIdentifier().ifPresent(id -> lines.add(line("system", id)));
        memory.writer().ifPresent(writer -> {
            lines.add(line("writer", writer.node().name(), writer.epoch()));
            format(WRITER, writer.fitness(), lines);
        });
        memory.hosts().forEach((node, fitness) -> {
            lines.add(line("host", node.name()));
            format(node.name(), fitness, lines);
        });
        return lines.stream().sorted().collect(Collectors.joining());
    }

    private static void format(String owner, Fitness fitness, List<String> lines) {
        fitness.platform()
                .forEach((key, value) -> lines.add(line(
                        "platform",
                        owner,
                        key.kind(),
                        key.subject(),
                        value,
                        fitness.usedIn().getOrDefault(key, ""))));
        fitness.refuted().forEach(key -> lines.add(line("refuted", owner, key.kind(), key.subject())));
        fitness.defects()
                .forEach(each -> lines.add(line(
                        "defect",
                        owner,
                        each.kind(),
                        each.subject(),
                        each.database(),
                        each.cause(),
                        each.repair(),
                        each.lost())));
    }

    private static String line(Object... fields) {
        return Arrays.stream(fields)
                .map(field -> URLEncoder.encode(field.toString(), StandardCharsets.UTF_8))
                .collect(Collectors.joining(" ", "", "\n"));
    }

    /** Parses the text, and throws {@link IllegalArgumentException} if it is damaged. */
    public static FitnessMemory parse(String text) {
        List<List<String>> lines = text.lines()
                .map(line -> Arrays.stream(line.split(" ", -1))
                        .map(field -> URLDecoder.decode(field, StandardCharsets.UTF_8))
                        .toList())
                .toList();
        return new FitnessMemory(
                ofType(lines, "system", 2).findFirst().map(line -> Long.valueOf(line.get(1))),
                ofType(lines, "writer", 3)
                        .findFirst()
                        .map(line -> new FitnessMemory.Writer(
                                new NodeId(line.get(1)), Long.parseLong(line.get(2)), fitness(lines, WRITER))),
                ofType(lines, "host", 2)
                        .map(line -> line.get(1))
                        .distinct()
                        .collect(Collectors.toMap(NodeId::new, node -> fitness(lines, node))));
    }

    private static Fitness fitness(List<List<String>> all, String owner) {
        List<List<String>> lines = all.stream()
                .filter(line -> line.size() >= 4
                        && line.get(1).equals(owner)
                        && kind(line).isPresent())
                .toList();
        Map<Defect.Key, String> platform = new HashMap<>();
        Map<Defect.Key, String> usedIn = new HashMap<>();
        ofType(lines, "platform", 6).forEach(line -> {
            platform.put(key(line), line.get(4));
            if (!line.get(5).isEmpty()) {
                usedIn.put(key(line), line.get(5));
            }
        });
        return new Fitness(
                false,
                ofType(lines, "defect", 8)
                        .map(line -> new Defect(
                                key(line).kind(), line.get(3), line.get(4), line.get(5), line.get(6), line.get(7)))
                        .toList(),
                ofType(lines, "refuted", 4).map(FitnessFile::key).collect(Collectors.toSet()),
                platform,
                usedIn);
    }

    private static Stream<List<String>> ofType(List<List<String>> lines, String type, int fields) {
        return lines.stream()
                .filter(line -> line.size() >= fields && line.getFirst().equals(type));
    }

    private static Defect.Key key(List<String> line) {
        return new Defect.Key(kind(line).orElseThrow(), line.get(3));
    }

    private static Optional<Defect.Kind> kind(List<String> line) {
        return Arrays.stream(Defect.Kind.values())
                .filter(kind -> kind.name().equals(line.get(2)))
                .findFirst();
    }
}
