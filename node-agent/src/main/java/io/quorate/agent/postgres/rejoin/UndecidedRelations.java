package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.rejoin.RetainedRelations.LongerFile;
import io.quorate.agent.postgres.rejoin.SourceAgent.Question;
import io.quorate.agent.postgres.rejoin.SourceAgent.Verdict;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides, in the background, about the relation data that a rewind has retained without knowing why the source lacks it. The
 * source's agent reads its WAL for that. Data that a command has removed is deleted, and lost data is reported. The open
 * questions are stored with the data, so they outlast a restart of the agent.
 */
public final class UndecidedRelations {
    private static final Logger LOG = LoggerFactory.getLogger(UndecidedRelations.class);
    private static final String PREFIX = "undecided-";
    private static final String LSN = "([0-9A-F]{1,8}/[0-9A-F]{1,8})";
    private static final Pattern LINE = Pattern.compile("(\\S+) (-?[0-9]{1,19}) ([0-9]{1,9}) " + LSN + " ([0-9]{1,9}) "
            + LSN + " (\\S+) (-?[0-9]{1,18}) (-?[0-9]{1,18}) ([0-9]{1,18}) (.*)");

    /** How long an agent that does not answer is asked again. Its server soon recycles the WAL anyway. */
    private static final Duration RETRY_TIME = Duration.ofMinutes(10);

    private final ServerContext context;
    private volatile SourceAgent sourceAgent = SourceAgent.NONE;
    private volatile Runnable onQuestion = () -> {};

    public UndecidedRelations(ServerContext context) {
        this.context = context;
    }

    /** Supplies the connection to the other agents, which is created after the server's adapter. */
    public void askThrough(SourceAgent agents) {
        sourceAgent = agents;
    }

    /** Sets what makes {@link #decide} run soon. The source keeps the WAL only until this node streams. */
    public void onQuestion(Runnable listener) {
        onQuestion = listener;
    }

    SourceAgent sourceAgent() {
        return sourceAgent;
    }

    /**
     * The rewind that has retained the data.
     *
     * @param walEnd a position of the source before which it has logged every removal that the rewind has seen
     */
    record Rewind(NodeId source, long system, WalPosition fork, WalPosition walEnd) {
        Question about(List<Suspect> suspects) {
            return new Question(system, Suspect.gaps(suspects), fork.lsn(), Optional.of(walEnd));
        }
    }

    /** Durably lists the suspects in the item that holds their data. */
    void add(Path item, Rewind rewind, List<Suspect> suspects) throws IOException {
        String lines = suspects.stream()
                .map(suspect -> Stream.of(
                                rewind.source(),
                                rewind.system(),
                                rewind.fork().timeline().number(),
                                rewind.fork().lsn(),
                                rewind.walEnd().timeline().number(),
                                rewind.walEnd().lsn(),
                                suspect.gap().path(),
                                suspect.gap().offset(),
                                suspect.file().sourceBytes(),
                                suspect.file().localBytes(),
                                suspect.name())
                        .map(String::valueOf)
                        .collect(Collectors.joining(" ", "", "\n")))
                .collect(Collectors.joining());
        context.writer().write(item.resolve(PREFIX + UUID.randomUUID() + ".txt"), lines);
        onQuestion.run();
    }

    /** Asks the open questions. Returns false if some remain. */
    public boolean decide() throws IOException, InterruptedException {
        boolean isComplete = true;
        for (RetainedRejoinData.RetainedCopy item :
                RetainedRejoinData.of(context).copies()) {
            try (DirectoryStream<Path> lists = Files.newDirectoryStream(item.path(), PREFIX + "*.txt")) {
                for (Path list : lists) {
                    isComplete &= decide(list);
                }
            }
        }
        return isComplete;
    }

    private boolean decide(Path list) throws IOException, InterruptedException {
        List<Line> lines = StateFile.skipDamagedLines(list, StandardCharsets.UTF_8, UndecidedRelations::parse);
        if (!lines.isEmpty()) {
            Rewind rewind = lines.get(0).rewind();
            List<Suspect> suspects = lines.stream().map(Line::suspect).toList();
            Optional<Map<RelationPath, Verdict>> verdicts =
                    sourceAgent.verdicts(rewind.source(), rewind.about(suspects));
            Instant lastRetry = Files.getLastModifiedTime(list).toInstant().plus(RETRY_TIME);
            boolean mayRetry = context.rejoin().isUnderWay() || Instant.now().isBefore(lastRetry);
            if (verdicts.isEmpty() && mayRetry) {
                return false;
            }
            apply(rewind, Suspect.byVerdict(suspects, verdicts.orElse(Map.of())));
        }
        context.writer().delete(list);
        return true;
    }

    private void apply(Rewind rewind, Function<Verdict, List<Suspect>> suspects) throws IOException {
        RetainedRelations retained = new RetainedRelations(context, rewind.system(), rewind.fork());
        retained.moveToMissing(suspects.apply(Verdict.NOT_REMOVED));
        retained.deleteExpiring(suspects.apply(Verdict.REMOVED));
        int unknown = suspects.apply(Verdict.UNKNOWN).size();
        if (unknown > 0) {
            LOG.atWarn()
                    .addKeyValue("operation", "rewind")
                    .log(
                            "could not determine why {} lacks data of {} relation files, which stay in {} under the quota",
                            rewind.source(),
                            unknown,
                            retained.expiringItem());
        }
    }

    private record Line(Rewind rewind, Suspect suspect) {}

    private static Optional<Line> parse(String line) {
        Matcher fields = LINE.matcher(line);
        if (!fields.matches()) {
            return Optional.empty();
        }
        try {
            Rewind rewind = new Rewind(
                    new NodeId(fields.group(1)),
                    Long.parseLong(fields.group(2)),
                    position(fields, 3),
                    position(fields, 5));
            return RelationPath.parse(fields.group(7))
                    .map(path -> new Suspect(
                            new MissingData(
                                    rewind.source(),
                                    path,
                                    Long.parseLong(fields.group(8)),
                                    rewind.fork().lsn()),
                            new LongerFile(path, Long.parseLong(fields.group(9)), Long.parseLong(fields.group(10))),
                            fields.group(11)))
                    .map(suspect -> new Line(rewind, suspect));
        } catch (IllegalArgumentException damaged) {
            return Optional.empty();
        }
    }

    private static WalPosition position(Matcher fields, int group) {
        return new WalPosition(new Timeline(Long.parseLong(fields.group(group))), Lsn.parse(fields.group(group + 1)));
    }
}
