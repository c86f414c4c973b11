package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.common.OperationKind;
import io.quorate.common.RunningOperation;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides whether a request may begin while another operation is in progress. Only an operator's requests and scheduled
 * work consult this table. A failover, a fence, a node stop and the switchover for a full disk never do, because nothing
 * may delay them; the node that runs a conflicting operation cancels it instead. This class has no side effects.
 */
public final class OperationConflicts {
    /** An entry of the table, with the character that represents it. */
    public enum Conflict {
        /** Both run. */
        NONE('.'),
        /** The request is refused. */
        REFUSED('X'),
        /** The request is refused if it concerns the node that runs the operation. */
        REFUSED_ON_NODE('n'),
        /** The request is accepted, and cancels the operation on the node that it concerns. */
        CANCELS('c'),
        /** The request's own {@link OperatorRule} or the Raft log decides, because the answer depends on details. */
        OWN_RULE('r');

        private final char symbol;

        Conflict(char symbol) {
            this.symbol = symbol;
        }
    }

    /**
     * Has a row for each request, and a column for each operation in progress. The columns are in the order of the rows,
     * and a missing entry fails the initialization of this class.
     */
    static final String TABLE = """
                                  1  2  3  4  5  6  7  8  9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27
             1 restore            X  X  X  n  n  c  .  c  n  .  .  n  X  r  r  r  r  r  .  .  .  .  .  .  .  X  .
             2 upgrade            X  X  X  n  n  c  .  c  n  .  .  n  X  r  r  r  r  r  .  .  .  .  .  .  .  X  .
             3 rollback           X  X  X  n  n  c  .  c  n  .  .  n  X  r  r  r  r  r  .  .  .  .  .  .  .  X  .
             4 replacement_check  X  X  X  n  n  .  .  .  n  .  .  n  .  r  r  r  r  r  .  .  .  .  .  .  .  X  .
             5 analyze            .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .
             6 backup             X  X  X  .  .  r  .  .  n  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .
             7 verification       .  .  .  .  .  .  r  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .
             8 dump               n  n  n  .  .  .  .  r  n  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .
             9 restart            X  X  X  c  c  c  .  c  n  n  n  .  .  r  r  r  r  r  .  .  .  .  .  .  .  .  .
            10 reload             .  .  .  .  .  .  .  .  n  n  n  .  .  r  r  r  r  r  .  .  .  .  .  .  .  .  .
            11 reinit             X  X  X  c  .  .  .  .  n  n  r  n  .  r  r  r  r  r  .  .  .  .  .  .  .  .  .
            12 retained_delete    n  n  n  n  .  .  .  .  .  .  n  n  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .
            13 rolling_restart    X  X  X  .  .  .  .  .  r  .  r  .  X  r  r  r  r  r  .  .  .  .  .  .  .  X  .
            14 switchover         X  X  X  c  c  c  .  c  n  .  n  .  .  r  r  r  r  r  .  .  .  .  .  .  .  r  .
            15 failover           c  c  c  c  c  c  .  c  .  .  .  .  .  r  r  r  r  r  .  .  .  .  .  .  .  r  .
            16 pause              .  .  .  .  .  .  .  .  .  .  .  .  .  r  r  r  r  r  .  .  .  .  .  .  .  .  .
            17 cluster_stop       X  X  X  c  c  c  .  c  .  .  .  .  .  r  r  r  r  r  .  .  .  .  .  .  .  .  .
            18 detach             X  X  X  c  c  c  .  c  n  .  .  .  X  r  r  r  r  r  .  .  r  .  .  .  .  r  .
            19 policy_change      .  .  .  .  .  .  .  .  .  .  .  .  .  r  r  r  r  r  r  .  .  .  .  .  .  .  .
            20 ca_rotation        .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  r  .  r  r  .  .  .  .  .  .
            21 member_move        .  .  .  .  .  .  .  .  .  .  .  .  .  r  r  r  r  r  .  r  r  .  .  .  .  .  .
            22 member_change      n  n  n  .  .  .  .  .  .  .  .  .  .  r  r  r  r  r  .  r  r  .  .  .  .  .  .
            23 settings_change    X  X  X  .  .  .  .  .  .  .  .  .  .  .  .  .  .  r  .  .  .  .  r  .  .  .  .
            24 scheduled          r  r  r  .  .  .  .  .  r  r  r  .  .  r  r  r  r  r  .  .  .  .  .  r  .  r  .
            25 inspection         .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  .  r  .  .
            26 demote             X  X  X  c  c  c  .  c  n  .  .  .  X  r  r  r  r  r  .  .  .  .  .  .  .  r  r
            27 promote            .  .  .  .  .  .  .  .  r  .  r  .  .  .  .  r  r  .  .  .  .  .  .  .  .  r  r
            """;

    private static final List<OperationKind> KINDS = List.of(OperationKind.values());
    private static final List<List<Conflict>> ENTRIES = parse(TABLE);

    private OperationConflicts() {}

    static List<List<Conflict>> parse(String table) {
        List<String> rows = table.lines().skip(1).toList();
        return IntStream.range(0, KINDS.size())
                .mapToObj(i -> row(KINDS.get(i), i < rows.size() ? rows.get(i) : ""))
                .toList();
    }

    private static List<Conflict> row(OperationKind kind, String line) {
        List<String> words = List.of(line.strip().split(" +", -1));
        List<Conflict> entries = words.stream()
                .skip(2)
                .flatMap(word -> Stream.of(Conflict.values()).filter(each -> word.equals(String.valueOf(each.symbol))))
                .toList();
        if (words.indexOf(kind.id()) != 1 || entries.size() != KINDS.size()) {
            throw new IllegalStateException("invalid row \"" + line + "\" in the table of conflicts: expected "
                    + kind.id() + " with " + KINDS.size() + " entries");
        }
        return entries;
    }

    public static Conflict of(OperationKind request, OperationKind running) {
        return ENTRIES.get(KINDS.indexOf(request)).get(KINDS.indexOf(running));
    }

    /**
     * Returns a refusal for each operation that prevents the request.
     *
     * @param nodes the nodes that the request concerns
     */
    public static List<String> refusals(ClusterView view, OperationKind request, NodeId... nodes) {
        return refusals(ClusterOperations.of(view), request, nodes);
    }

    /** Works like the other method, for a given list. A kind of a later version prevents requests for its node. */
    public static List<String> refusals(List<RunningOperation> running, OperationKind request, NodeId... nodes) {
        return running.stream()
                .filter(each -> {
                    Conflict conflict =
                            each.kind().map(kind -> of(request, kind)).orElse(Conflict.REFUSED_ON_NODE);
                    return conflict == Conflict.REFUSED
                            || (conflict == Conflict.REFUSED_ON_NODE
                                    && Stream.of(nodes)
                                            .anyMatch(node -> node.name().equals(each.node())));
                })
                .map(RunningOperation::refusal)
                .distinct()
                .toList();
    }

    /** Checks a switchover that an operator has requested or scheduled, which concerns the primary and the target. */
    public static Preflight checkSwitchover(ClusterView view, Optional<NodeId> target) {
        return withConflicts(view, target, SwitchoverPreflight.check(view, target));
    }

    /** Works like {@link #checkSwitchover} for an operator who accepts that the target is less fit than the primary. */
    public static Preflight checkSwitchoverToUnfit(ClusterView view, Optional<NodeId> target) {
        return withConflicts(view, target, SwitchoverPreflight.checkAcceptingUnfit(view, target));
    }

    private static Preflight withConflicts(ClusterView view, Optional<NodeId> target, Preflight preflight) {
        Optional<NodeId> to = preflight instanceof Preflight.Ready ready ? Optional.of(ready.to()) : target;
        List<String> refusals = refusals(
                view,
                OperationKind.SWITCHOVER,
                Stream.concat(view.holder().stream(), to.stream()).toArray(NodeId[]::new));
        return refusals.isEmpty() ? preflight : new Preflight.Refused(refusals);
    }
}
