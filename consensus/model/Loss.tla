-------------------------------- MODULE Loss --------------------------------
(***************************************************************************)
(* The storage of one node loses flushed WAL, once, and the data directory *)
(* keeps its incarnation. Quorate.tla assumes that this never happens.     *)
(*                                                                         *)
(* This module relies on the results of Quorate.tla: a primary stops with  *)
(* its lease, and the synchronous set changes in one step. A commit needs  *)
(* one standby. A WAL is a sequence of records, each represented by its    *)
(* timeline, and a position is represented by the WAL that ends there.     *)
(***************************************************************************)
EXTENDS Integers, Sequences, TLC

CONSTANTS a, b, c, None, MaxEpoch, MaxTimeline, MaxWal

CONSTANTS           \* The safeguards. Each broken variant disables one.
    OwnPosition,    \* Evidence: the flush position in the node's state directory.
    LeasePosition,  \* Evidence: the position in the lease or the vacancy.
    Forks,          \* Evidence: the forks to and from the last timeline that the node wrote.
    AskStandbys,    \* Evidence: the positions of reachable standbys on that timeline.
    ElectedWith,    \* Evidence: the position that the node was elected with.
    BeforePromise,  \* A node checks its WAL before it promises,
    BeforeRejoin,   \* before it follows a primary or is rewound,
    BeforePromote,  \* and before it is promoted.
    NewIncarnation, \* A damaged node starts a new incarnation.
    KeepIfWriter,   \* No rewind to a fork at which the writer of the timeline was promoted.
    KeepIfPromised, \* No rewind to a fork whose election relied on the promise of that writer.
    KeeperStaysOut  \* A node with WAL beyond such a fork is not electable, even before it tries to rewind.

VARIABLES
    lease,          \* The last grant. It remains after the lease has ended.
    renewed,        \* The position in the lease or the vacancy.
    rec,            \* The sync record. An election needs its holder or all of v.
    history,        \* The promotion that began each timeline.
    wal,
    primary,        \* The node whose server is writable, or None.
    report,         \* The faulty node's promise in the current election, or None.
    counted,        \* The nodes that still have the incarnation of the sync record.
    faulty,         \* The node that can lose WAL. No other can fail a check, so only its evidence is kept.
    saved,          \* The position in its state directory, or None.
    damaged,        \* TRUE from a failed check until the node is cloned.
    acked,          \* The acknowledged records that have reached a standby.
    lost,           \* Those of them that the faulty node has lost, and whether it was the established primary.
    loss,           \* How the loss has developed; see Passes. Only the invariants depend on it.
    step            \* A description of the last action. It is not part of the state.

logged == <<lease, renewed, rec, history>>
agent == <<faulty, saved, damaged>>
View == <<logged, wal, primary, report, counted, agent, acked, lost, loss>>
vars == <<View, step>>

Nodes == {a, b, c}
First == <<1>>

ReachedIf(condition, register, what) ==
    IF condition /\ TLCGet(register) = 0 THEN PrintT(<<"reached", what>>) /\ TLCSet(register, 1) ELSE TRUE
ASSUME \A register \in 1..4 : TLCSet(register, 0)

Says(words) == step' = words
Records(w) == {<<i, w[i]>> : i \in 1..Len(w)}
IsPrefix(v, w) == Len(v) <= Len(w) /\ v[Len(v)] = w[Len(v)]
TimelineOf(w) == w[Len(w)]
EpochOf(w) == history[TimelineOf(w)].epoch
IsBehind(v, w) == EpochOf(v) < EpochOf(w) \/ (EpochOf(v) = EpochOf(w) /\ Len(v) < Len(w))
IsDamaged(n) == n = faulty /\ damaged
IsEstablished == rec.epoch = lease.epoch

-----------------------------------------------------------------------------
(* The loss and the check *)

\* The saved position can have any age. It matters only whether it exists and lies in the lost WAL.
Lose ==
    /\ loss = "none" /\ loss' = "unchecked"
    /\ \E end \in 1..Len(wal[faulty]) - 1 : wal' = [wal EXCEPT ![faulty] = SubSeq(@, 1, end)]
    /\ saved' \in {None, wal'[faulty], wal[faulty]}
    /\ lost' = [commits |-> acked \cap (Records(wal[faulty]) \ Records(wal'[faulty])),
                own |-> rec.holder = faulty /\ history[Len(history)].epoch = rec.epoch]
    /\ primary' = IF primary = faulty THEN None ELSE primary
    /\ Says(<<faulty, "crashes and loses its WAL after record", Len(wal'[faulty])>>
            \o IF saved' = None THEN <<>> ELSE <<"with the saved position", Len(saved')>>)
    /\ UNCHANGED <<logged, report, counted, faulty, damaged, acked>>

Renew ==
    /\ primary = faulty /\ loss = "none" /\ renewed' = wal[faulty]
    /\ Says(<<faulty, "renews its lease at position", Len(renewed')>>)
    /\ UNCHANGED <<lease, rec, history, wal, primary, report, counted, agent, acked, lost, loss>>

\* The timelines that the node's current incarnation is known to have written as primary.
OwnTimelines ==
    {t \in DOMAIN history :
        /\ history[t].holder = faulty
        /\ (saved # None /\ TimelineOf(saved) = t) \/ (history[t].epoch = rec.epoch /\ faulty \in counted)}

\* With all = TRUE, this ignores which safeguards are enabled.
IsShort(reachable, all) ==
    LET end == wal[faulty]
        own == OwnTimelines
        Lacks(w) == IF TimelineOf(end) = TimelineOf(w) THEN Len(end) < Len(w) ELSE TimelineOf(end) < TimelineOf(w)
        LacksOwn(w) == Lacks(w) /\ TimelineOf(w) \in own /\ \A t \in own : t <= TimelineOf(w)
    IN \/ (all \/ OwnPosition) /\ saved # None /\ Lacks(saved)
       \/ (all \/ LeasePosition) /\ LacksOwn(renewed)
       \/ (all \/ Forks) /\ \E t \in DOMAIN history : LacksOwn(history[t].fork) \/ (t > 1 /\ LacksOwn(Append(history[t].fork, t)))
       \/ (all \/ AskStandbys) /\ Len(history) \in own /\ \E n \in reachable : LacksOwn(wal[n])
       \/ (all \/ ElectedWith) /\ lease.holder = faulty /\ lease.same /\ Lacks(lease.elected)

\* When the node first acts again, its loss is "missed" if there is evidence of it, and "hidden" otherwise.
\* A hidden loss becomes "trusted" if the node promises or is promoted while it lacks a lost commit.
Passes(n, isChecked, reachable, isTrusted) ==
    IF n # faulty \/ damaged THEN UNCHANGED loss
    ELSE /\ ~(isChecked /\ IsShort(reachable, FALSE))
         /\ LET now == IF loss # "unchecked" THEN loss ELSE IF IsShort(reachable, TRUE) THEN "missed" ELSE "hidden"
            IN loss' = IF now = "hidden" /\ isTrusted /\ ~(lost.commits \subseteq Records(wal[n])) THEN "trusted" ELSE now

Reachable(n) == IF n = faulty /\ loss = "unchecked" THEN SUBSET (Nodes \ {n}) ELSE {{}}

BeginsIncarnation(n) ==
    /\ counted' = counted \ {n}
    /\ lease' = [lease EXCEPT !.same = @ /\ lease.holder # n]

Detect ==
    /\ ~damaged /\ primary # faulty /\ IsShort(Nodes, FALSE)
    /\ damaged' = TRUE /\ saved' = None
    /\ IF NewIncarnation THEN BeginsIncarnation(faulty) ELSE UNCHANGED <<counted, lease>>
    /\ loss' = IF loss = "unchecked" THEN "detected" ELSE loss
    /\ Says(<<faulty, "finds that it has lost WAL">>)
    /\ UNCHANGED <<renewed, rec, history, wal, primary, report, faulty, acked, lost>>

\* TRUE if the node has records beyond the fork of timeline t, which only a loss of WAL can explain.
KeepsAt(w, t) ==
    LET fork == history[t].fork
    IN /\ t > 1 /\ TimelineOf(w) = TimelineOf(fork) /\ Len(w) > Len(fork)
       /\ \/ KeepIfWriter /\ history[t].holder = history[TimelineOf(fork)].holder
          \/ KeepIfPromised /\ history[t].basis = "writer"

Keeps(w) ==
    LET newest == Append(history[Len(history)].fork, Len(history))
    IN \E i \in DOMAIN newest : KeepsAt(w, newest[i])

-----------------------------------------------------------------------------
(* Replication *)

Write ==
    /\ primary # None /\ IsEstablished /\ Len(wal[primary]) < MaxWal
    /\ wal' = [wal EXCEPT ![primary] = Append(@, Len(history))]
    /\ Says(<<primary, "writes record", Len(wal'[primary])>>)
    /\ UNCHANGED <<logged, primary, report, counted, agent, acked, lost, loss>>

Receive(n) ==
    /\ primary # None /\ ~IsDamaged(n) /\ wal[n] # wal[primary] /\ IsPrefix(wal[n], wal[primary])
    /\ Passes(n, BeforeRejoin, {}, FALSE)
    /\ wal' = [wal EXCEPT ![n] = SubSeq(wal[primary], 1, Len(@) + 1)]
    /\ LET confirms == IsEstablished /\ TimelineOf(wal'[n]) = Len(history) /\ (rec.v = {} \/ n \in rec.v \cap counted)
       IN acked' = IF confirms THEN acked \cup Records(wal'[n]) ELSE acked
    /\ ReachedIf(acked' # acked /\ lost.commits # {} /\ damaged /\ lost.own, 1, "writes resume after the primary has lost a commit")
    /\ Says(<<n, "receives record", Len(wal'[n])>> \o IF acked' = acked THEN <<>> ELSE <<"and it is acknowledged">>)
    /\ UNCHANGED <<logged, primary, report, counted, agent, lost>>

\* Establishes the epoch, or changes the synchronous set, with the standbys that have caught up.
Record ==
    /\ primary # None
    /\ LET v == {n \in Nodes \ {primary} : wal[n] = wal[primary] /\ ~IsDamaged(n)}
       IN /\ rec' = [epoch |-> lease.epoch, holder |-> primary, v |-> v]
          /\ counted' = v \cup {primary}
          /\ Says(<<primary, "records the synchronous standbys", v>>)
    /\ UNCHANGED <<lease, renewed, history, wal, primary, report, agent, acked, lost, loss>>

\* A rewind or a clone. After either, the node must replay the primary's WAL to become consistent.
Rejoin(n) ==
    /\ primary \notin {None, n} /\ ~(IsEstablished /\ n \in rec.v)
    /\ IsDamaged(n) \/ (~IsPrefix(wal[n], wal[primary]) /\ ~Keeps(wal[n]))
    /\ Passes(n, BeforeRejoin, {}, FALSE)
    /\ wal' = [wal EXCEPT ![n] = wal[primary]]
    /\ BeginsIncarnation(n)
    /\ IF n = faulty THEN saved' = None /\ damaged' = FALSE ELSE UNCHANGED agent
    /\ ReachedIf(IsDamaged(n), 2, "a damaged node is cloned")
    /\ ReachedIf(loss = "none", 3, "a node is rewound after an ordinary failover")
    /\ Says(<<n, IF IsDamaged(n) THEN "is cloned from" ELSE "is rewound towards", primary>>)
    /\ UNCHANGED <<renewed, rec, history, primary, report, faulty, acked, lost>>

-----------------------------------------------------------------------------
(* Elections and promotions *)

\* The lease expires, or is released without a final position.
EndLease ==
    /\ lease.held /\ lease.epoch < MaxEpoch /\ Len(history) < MaxTimeline
    /\ lease' = [lease EXCEPT !.held = FALSE] /\ primary' = None
    /\ Says(<<"the lease of", lease.holder, "ends">>)
    /\ UNCHANGED <<renewed, rec, history, wal, report, counted, agent, acked, lost, loss>>

PromiseOf(n) ==
    [end |-> wal[n], counts |-> n \in counted, damaged |-> IsDamaged(n),
     complete |-> ~IsEstablished /\ lease.holder = n /\ lease.same /\ ~IsBehind(wal[n], lease.elected)]

\* The coordinator can still use this promise after the node has lost WAL. The other nodes do not change
\* during an election, so their promises are part of Grant.
Promise ==
    /\ ~lease.held /\ report' = PromiseOf(faulty)
    /\ \E reachable \in Reachable(faulty) : Passes(faulty, BeforePromise, reachable, TRUE)
    /\ Says(<<faulty, "promises and reports that its WAL ends at", Len(wal[faulty])>>)
    /\ UNCHANGED <<logged, wal, primary, counted, agent, acked, lost>>

Reported(n) == IF n = faulty THEN report ELSE PromiseOf(n)

\* Why the promises of these nodes are enough to elect n, or None. "writer" is recorded in the grant's reason.
Basis(n, nodes) ==
    LET counting == {m \in nodes : Reported(m).counts}
    IN IF rec.v # {} /\ rec.v \subseteq counting THEN "record"
       ELSE IF \E m \in nodes \ {rec.holder} : Reported(m).complete THEN "grantee"
       ELSE IF rec.holder \notin counting /\ \A m \in nodes : ~Reported(m).complete THEN None
       ELSE IF rec.holder # n /\ rec.holder = history[TimelineOf(Reported(n).end)].holder THEN "writer" ELSE "record"

Grant(n) ==
    /\ ~lease.held /\ Reported(n) # None /\ ~Reported(n).damaged /\ ~(KeeperStaysOut /\ Keeps(Reported(n).end))
    /\ \E nodes \in SUBSET {m \in Nodes : Reported(m) # None /\ ~IsBehind(Reported(n).end, Reported(m).end)} :
          /\ n \in nodes /\ Basis(n, nodes) # None
          /\ lease' = [held |-> TRUE, holder |-> n, epoch |-> lease.epoch + 1, elected |-> Reported(n).end,
                       same |-> ~IsDamaged(n), basis |-> Basis(n, nodes)]
          /\ Says(<<"epoch", lease'.epoch, "is granted to", n, "with the promises of", nodes>>)
    /\ report' = None
    /\ UNCHANGED <<renewed, rec, history, wal, primary, counted, agent, acked, lost, loss>>

\* The first promotion of an epoch, or a restart in place.
Promote(n) ==
    /\ lease.held /\ lease.holder = n /\ lease.same /\ primary = None /\ ~IsDamaged(n)
    /\ Len(history) < MaxTimeline /\ Len(wal[n]) < MaxWal
    /\ \E reachable \in Reachable(n) : Passes(n, BeforePromote, reachable, TRUE)
    /\ LET isFirst == history[Len(history)].epoch < lease.epoch
       IN /\ history' = Append(history,
                 [holder |-> n, epoch |-> lease.epoch, fork |-> wal[n], basis |-> IF isFirst THEN lease.basis ELSE "record"])
          /\ renewed' = IF ~isFirst THEN renewed ELSE IF n = faulty THEN Append(wal[n], Len(history')) ELSE First
    /\ wal' = [wal EXCEPT ![n] = Append(@, Len(history'))]
    /\ primary' = n
    /\ ReachedIf(~(acked \subseteq Records(wal[n])), 4, "a hidden loss leaves the primary without a commit")
    /\ Says(<<n, "is promoted to timeline", Len(history'), "after record", Len(wal[n])>>)
    /\ UNCHANGED <<lease, rec, report, counted, agent, acked, lost>>

-----------------------------------------------------------------------------
Init ==
    /\ lease = [held |-> TRUE, holder |-> a, epoch |-> 1, elected |-> First, same |-> TRUE, basis |-> "record"]
    /\ renewed = First /\ rec = [epoch |-> 1, holder |-> a, v |-> {b, c}]
    /\ history = <<[holder |-> a, epoch |-> 1, fork |-> First, basis |-> "record"]>>
    /\ wal = [n \in Nodes |-> First] /\ primary = a /\ report = None /\ counted = Nodes
    /\ faulty \in {a, b} /\ saved = None /\ damaged = FALSE
    /\ acked = Records(First) /\ lost = [commits |-> {}, own |-> FALSE] /\ loss = "none"
    /\ step = <<a, "is the primary and waits for one of", {b, c}>>

Next ==
    \/ Lose \/ Renew \/ Detect \/ Write \/ Record \/ EndLease \/ Promise
    \/ \E n \in Nodes : Receive(n) \/ Rejoin(n) \/ Grant(n) \/ Promote(n)

Spec == Init /\ [][Next]_vars

\* Every primary has every acknowledged commit, unless a hidden loss was trusted.
LossIsSurvived == primary # None /\ loss # "trusted" => acked \subseteq Records(wal[primary])

\* Even then, some node keeps each commit, if the established primary lost the WAL. The exception is
\* an election that rests on the last grantee, whose reason does not show what the previous one relied on.
LastCopyIsKept ==
    \/ \A r \in acked : \E n \in Nodes : r \in Records(wal[n])
    \/ loss = "trusted" /\ ~lost.own
    \/ loss = "trusted" /\ \E t \in DOMAIN history : history[t].basis = "grantee"

\* The data pages of a node that has lost WAL may be newer than its WAL, so it must not continue as a standby.
NoEvidenceIsMissed == loss # "missed"

NoFalseAlarm == loss = "none" => ~damaged /\ \A n \in Nodes : ~Keeps(wal[n])
=============================================================================
