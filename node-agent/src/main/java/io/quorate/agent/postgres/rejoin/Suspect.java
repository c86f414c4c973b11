package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.postgres.rejoin.RetainedRelations.LongerFile;
import io.quorate.agent.postgres.rejoin.SourceAgent.Verdict;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * A file whose data existed at the fork, and that the source of a rewind lacks.
 *
 * @param name the name of its table, without control characters; empty if it is unknown
 */
record Suspect(MissingData gap, LongerFile file, String name) {
    /** Returns whether the source lacks the relation's first file, which no truncation removes. */
    boolean lacksFirstSegment() {
        return file.isWholeFile() && file.path().segment() == 0;
    }

    String describe() {
        return file.path()
                + (name.isEmpty() ? "" : " (" + name + ")")
                + (file.isWholeFile()
                        ? " is missing"
                        : " has " + file.sourceBytes() + " of " + file.localBytes() + " bytes")
                + " on " + gap.node();
    }

    static List<MissingData> gaps(Collection<Suspect> suspects) {
        return suspects.stream().map(Suspect::gap).toList();
    }

    /** Returns a function that selects the suspects with a verdict. A suspect without one counts as unknown. */
    static Function<Verdict, List<Suspect>> byVerdict(List<Suspect> suspects, Map<RelationPath, Verdict> verdicts) {
        return verdict -> suspects.stream()
                .filter(suspect -> verdicts.getOrDefault(suspect.file.path(), Verdict.UNKNOWN) == verdict)
                .toList();
    }
}
