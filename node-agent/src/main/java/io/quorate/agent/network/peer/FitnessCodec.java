package io.quorate.agent.network.peer;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.proto.v1.FitnessFigures;
import io.quorate.proto.v1.FitnessFinding;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Converts a node's fitness to and from protobuf. Stateless. */
final class FitnessCodec {

    private static final Comparator<Defect.Key> ORDER =
            Comparator.comparing(Defect.Key::kind).thenComparing(Defect.Key::subject);

    private FitnessCodec() {}

    static FitnessFigures encode(Fitness fitness) {
        FitnessFigures.Builder message = FitnessFigures.newBuilder().setChecked(fitness.isChecked());
        fitness.defects()
                .forEach(defect -> message.addDefects(encode(defect.key())
                        .setDatabase(defect.database())
                        .setDetail(defect.cause())
                        .setRepair(defect.repair())
                        .setLost(defect.lost())));
        fitness.refuted().stream().sorted(ORDER).forEach(key -> message.addRefuted(encode(key)));
        fitness.platform().entrySet().stream()
                .sorted(Map.Entry.comparingByKey(ORDER))
                .forEach(entry -> message.addPlatform(encode(entry.getKey())
                        .setDetail(entry.getValue())
                        .setDatabase(fitness.usedIn().getOrDefault(entry.getKey(), ""))));
        return message.build();
    }

    private static FitnessFinding.Builder encode(Defect.Key key) {
        return FitnessFinding.newBuilder().setKind(code(key.kind())).setSubject(key.subject());
    }

    private static String code(Defect.Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    /** Skips the kinds of later versions. */
    static Fitness decode(FitnessFigures message) {
        Map<Defect.Key, String> platform = new HashMap<>();
        Map<Defect.Key, String> usedIn = new HashMap<>();
        message.getPlatformList()
                .forEach(entry -> key(entry).ifPresent(key -> {
                    platform.put(key, entry.getDetail());
                    if (!entry.getDatabase().isEmpty()) {
                        usedIn.put(key, entry.getDatabase());
                    }
                }));
        return new Fitness(
                message.getChecked(),
                message.getDefectsList().stream()
                        .flatMap(found -> key(found).stream()
                                .map(key -> new Defect(
                                        key.kind(),
                                        key.subject(),
                                        found.getDatabase(),
                                        found.getDetail(),
                                        found.getRepair(),
                                        found.getLost())))
                        .toList(),
                message.getRefutedList().stream()
                        .flatMap(found -> key(found).stream())
                        .collect(Collectors.toSet()),
                platform,
                usedIn);
    }

    private static Optional<Defect.Key> key(FitnessFinding finding) {
        return Arrays.stream(Defect.Kind.values())
                .filter(kind -> code(kind).equals(finding.getKind()))
                .findFirst()
                .map(kind -> new Defect.Key(kind, finding.getSubject()));
    }
}
