package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.RelationPath;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Asks the agent of a rewind's source why its server lacks data that this node has. The calls block for a limited time. */
@FunctionalInterface
public interface SourceAgent {
    /** Stands for a source that has no agent. */
    SourceAgent NONE = (source, question) -> Optional.empty();

    /** The largest number of gaps in one question. */
    int MAX_GAPS = 5000;

    /**
     * Asks about some gaps.
     *
     * @return one verdict for each gap; empty if the agent did not answer, or is of a version without this call
     */
    Optional<List<Verdict>> explain(NodeId source, Question question) throws InterruptedException;

    /**
     * A question about data that existed at the fork.
     *
     * @param walEnd the position up to which the source must read its WAL; if empty, it reads its catalogs instead
     */
    record Question(long system, List<MissingData> gaps, Lsn fork, Optional<WalPosition> walEnd) {}

    enum Verdict {
        /** A command has dropped, rewritten, moved or truncated the relation. */
        REMOVED,
        /** The catalogs still have the relation, or the WAL has no record that removes the data. */
        NOT_REMOVED,
        UNKNOWN
    }

    /** Asks about any number of gaps. Returns empty unless all questions were answered. */
    default Optional<Map<RelationPath, Verdict>> verdicts(NodeId source, Question all) throws InterruptedException {
        Map<RelationPath, Verdict> verdicts = new HashMap<>();
        for (int from = 0; from < all.gaps().size(); from += MAX_GAPS) {
            List<MissingData> gaps =
                    all.gaps().subList(from, Math.min(all.gaps().size(), from + MAX_GAPS));
            Optional<List<Verdict>> answer = explain(source, new Question(all.system(), gaps, all.fork(), all.walEnd()))
                    .filter(list -> list.size() == gaps.size());
            if (answer.isEmpty()) {
                return Optional.empty();
            }
            for (int i = 0; i < gaps.size(); i++) {
                verdicts.put(gaps.get(i).path(), answer.get().get(i));
            }
        }
        return Optional.of(verdicts);
    }
}
