package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.health.RelationUse;
import io.quorate.agent.postgres.rejoin.SourceAgent.Question;
import io.quorate.agent.postgres.rejoin.SourceAgent.Verdict;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Answers the questions of a node that is rewound from this one, using this node's catalogs or its WAL. */
public final class RemovalEvidence {
    private static final Duration CATALOG_TIMEOUT = Duration.ofSeconds(10);

    private final ServerContext context;

    public RemovalEvidence(ServerContext context) {
        this.context = context;
    }

    /** Returns one verdict for each gap. */
    public List<Verdict> answer(Question question) throws IOException, OperationFailed, InterruptedException {
        if (!DataDirectoryProbe.systemIdentifier(context.files()).equals(Optional.of(question.system()))) {
            throw new OperationFailed("this node's data belongs to another database system");
        }
        return question.walEnd().isPresent()
                ? fromWal(question, question.walEnd().get())
                : fromCatalogs(question);
    }

    private List<Verdict> fromCatalogs(Question question) throws OperationFailed {
        Deadline deadline = Deadline.in(CATALOG_TIMEOUT);
        List<RelationPath> paths =
                question.gaps().stream().map(MissingData::path).toList();
        try (ServerSession session = context.sessions().open(deadline)) {
            Map<RelationPath, RelationUse> uses = RelationUse.of(context, session, paths, deadline);
            return paths.stream()
                    .map(path -> switch (uses.getOrDefault(path, RelationUse.UNKNOWN)) {
                        case IN_USE -> Verdict.NOT_REMOVED;
                        case UNUSED -> Verdict.REMOVED;
                        case UNKNOWN -> Verdict.UNKNOWN;
                    })
                    .toList();
        } catch (SQLException e) {
            throw new OperationFailed("could not read the catalogs", e);
        }
    }

    private List<Verdict> fromWal(Question question, WalPosition end)
            throws IOException, OperationFailed, InterruptedException {
        Path data = context.files().data();
        ControlData control = context.programs().controlData(data, Deadline.in(CATALOG_TIMEOUT));
        RelationGaps gaps = new RelationGaps(data, control, question.gaps());
        Lsn read = gaps.excludeChanged(new DivergentWal(context).historyOf(end.timeline()), question.fork(), end.lsn());
        Set<MissingData> unexplained = new HashSet<>(gaps.remaining());
        Verdict withoutRecord = end.lsn().isAfter(read) ? Verdict.UNKNOWN : Verdict.NOT_REMOVED;
        return question.gaps().stream()
                .map(gap -> unexplained.contains(gap) ? withoutRecord : Verdict.REMOVED)
                .toList();
    }
}
