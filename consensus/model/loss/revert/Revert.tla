------------------------------- MODULE Revert -------------------------------
(***************************************************************************)
(* A whole node is reverted to a snapshot, once, so that its own records   *)
(* show no loss. If it forms a majority with a stale voter, the Raft state *)
(* goes back too. Only the acknowledged position protects the commits.     *)
(*                                                                         *)
(* As in Loss.tla, a primary stops with its lease, the synchronous set     *)
(* changes in one step, a commit needs one standby, and a position is      *)
(* represented by the WAL that ends there. A record is a pair of its       *)
(* timeline and the ID of the promotion that began the timeline.           *)
(***************************************************************************)
EXTENDS Integers, Sequences, TLC

CONSTANTS a, b, Nodes, None, MaxPromotions, MaxWrites

CONSTANTS           \* The safeguards. Each broken variant disables one.
    OnlyConfirmed,  \* The acknowledged position is one that a synchronous standby has flushed.
    CheckGrant,     \* No automatic grant goes to a node that lacks the position in the Raft state.
    CheckRewind,    \* A node is not rewound if the cluster's history lacks its own record,
    KeeperStaysOut, \* and is not elected.
    OnlyForward,    \* A node replaces its record only by a position that includes it.
    PromotionIds,   \* Two timelines with the same number are distinguished.
    Clear,          \* A forced failover clears the position in the Raft state,
    Abandon,        \* and records the history that it abandons.
    OnlyAbandoned   \* That releases only the records within this history.

VARIABLES
    log,            \* The Raft state. A history is represented by the WAL just after its last promotion.
    primary,        \* The node whose server is writable, or None.
    wal,
    own,            \* Each node's record of the acknowledged position.
    fault,          \* "none", "disk", or "log" if the Raft state has gone back.
    used,           \* The numbers of promotions and writes.
    protected,      \* The commits that each node's record has covered. Only the invariants depend on this,
    accepted,       \* on the histories that an operator has given up,
    discarded,      \* and on whether a rewind has discarded a protected commit outside those histories.
    step            \* A description of the last action. It is not part of the state.

View == <<log, primary, wal, own, fault, used, protected, accepted, discarded>>
vars == <<View, step>>

First == << <<1, 0>> >>
FirstLog == [history |-> First, rec |-> [timeline |-> 1, holder |-> a, v |-> Nodes \ {a}], acked |-> First, abandoned |-> {}]

ReachedIf(condition, register, what) ==
    IF condition /\ TLCGet(register) = 0 THEN PrintT(<<"reached", what>>) /\ TLCSet(register, 1) ELSE TRUE
ASSUME \A register \in 1..4 : TLCSet(register, 0)

Says(words) == step' = words
Max(numbers) == CHOOSE i \in numbers : \A j \in numbers : j <= i
Last(w) == w[Len(w)]
TimelineOf(w) == Last(w)[1]
IsPrefix(v, w) == Len(v) <= Len(w) /\ Last(v) = w[Len(v)]
Shared(v, w) == SubSeq(v, 1, Max({i \in DOMAIN v \cap DOMAIN w : v[i] = w[i]}))
IsBehind(v, w) == TimelineOf(v) < TimelineOf(w) \/ (TimelineOf(v) = TimelineOf(w) /\ Len(v) < Len(w))
IsEstablished == primary # None /\ log.rec.timeline = TimelineOf(log.history)

RecordAt(history, i) == IF i <= Len(history) THEN history[i] ELSE Last(history)
Contains(history, w) == RecordAt(history, Len(w)) = Last(w)
SeemsToContain(history, w) == IF PromotionIds THEN Contains(history, w) ELSE RecordAt(history, Len(w))[1] = TimelineOf(w)

\* A promise carries no promotion ID, so a grant compares only the timeline numbers.
HasPosition(n) == Len(log.acked) <= Len(wal[n]) /\ wal[n][Len(log.acked)][1] = TimelineOf(log.acked)

Keeps(n) ==
    /\ ~SeemsToContain(log.history, own[n])
    /\ ~\E history \in log.abandoned : OnlyAbandoned => SeemsToContain(history, own[n])

-----------------------------------------------------------------------------
(* Replication *)

Write ==
    /\ IsEstablished /\ used.writes < MaxWrites /\ used' = [used EXCEPT !.writes = @ + 1]
    /\ wal' = [wal EXCEPT ![primary] = Append(@, Last(@))]
    /\ Says(<<primary, "writes record", Len(wal'[primary])>>)
    /\ UNCHANGED <<log, primary, own, fault, protected, accepted, discarded>>

Receive(n) ==
    /\ primary # None /\ wal[n] # wal[primary] /\ IsPrefix(wal[n], wal[primary]) /\ ~Keeps(n)
    /\ wal' = [wal EXCEPT ![n] = wal[primary]]
    /\ Says(<<n, "receives the WAL up to record", Len(wal'[n])>>)
    /\ UNCHANGED <<log, primary, own, fault, used, protected, accepted, discarded>>

\* Establishes the epoch, or changes the synchronous set, with the standbys that have caught up.
Record ==
    /\ primary # None
    /\ LET v == {n \in Nodes \ {primary} : wal[n] = wal[primary]}
       IN /\ log' = [log EXCEPT !.rec = [timeline |-> TimelineOf(log.history), holder |-> primary, v |-> v]]
          /\ Says(<<primary, "records the synchronous standbys", v>>)
    /\ UNCHANGED <<primary, wal, own, fault, used, protected, accepted, discarded>>

\* TRUE if the end of the primary's WAL is an acknowledged position.
IsConfirmed == IsEstablished /\ (~OnlyConfirmed \/ log.rec.v = {} \/ \E n \in log.rec.v : wal[n] = wal[primary])

Renew ==
    /\ IsConfirmed /\ log' = [log EXCEPT !.acked = wal[primary]]
    /\ Says(<<primary, "renews its lease with the acknowledged position", Len(wal[primary])>>)
    /\ UNCHANGED <<primary, wal, own, fault, used, protected, accepted, discarded>>

\* A node learns the position from the Raft state or from the primary's status.
Store(n) ==
    /\ \E acked \in {log.acked} \cup (IF IsConfirmed THEN {wal[primary]} ELSE {}) :
          /\ acked # First /\ own' = [own EXCEPT ![n] = Shared(acked, wal[n])]
          /\ OnlyForward => IsPrefix(own[n], own'[n])
    /\ protected' = [protected EXCEPT ![n] = IF IsPrefix(@, own'[n]) THEN own'[n] ELSE @]
    /\ Says(<<n, "stores the acknowledged position", Len(own'[n])>>)
    /\ UNCHANGED <<log, primary, wal, fault, used, accepted, discarded>>

\* A rewind or a clone, which begins an incarnation without a record.
Rejoin(n) ==
    /\ primary # None /\ ~IsPrefix(wal[n], wal[primary])
    /\ ReachedIf(Keeps(n) /\ fault = "log", 1, "a node refuses a rewind after the Raft state has gone back")
    /\ ~(CheckRewind /\ Keeps(n))
    /\ wal' = [wal EXCEPT ![n] = wal[primary]]
    /\ own' = [own EXCEPT ![n] = First] /\ protected' = [protected EXCEPT ![n] = First]
    /\ discarded' = (~IsPrefix(protected[n], wal[primary]) /\ ~\E history \in accepted : Contains(history, protected[n]))
    /\ ReachedIf(fault = "none" /\ accepted = {}, 2, "a node is rewound after an ordinary failover")
    /\ ReachedIf(~IsPrefix(own[n], wal[primary]), 3, "a node gives up an abandoned commit")
    /\ Says(<<n, "is rewound towards", primary>>)
    /\ UNCHANGED <<log, primary, fault, used, accepted>>

-----------------------------------------------------------------------------
(* Elections. The end of the lease, the grant and the promotion are one step. *)

Promote(n, state) ==
    /\ used.promotions < MaxPromotions /\ used' = [used EXCEPT !.promotions = @ + 1]
    /\ LET timeline == Max({TimelineOf(log.history), TimelineOf(wal[n])}) + 1
       IN wal' = [wal EXCEPT ![n] = Append(@, <<timeline, used'.promotions>>)]
    /\ log' = [state EXCEPT !.history = wal'[n]] /\ primary' = n
    /\ UNCHANGED <<own, fault, protected, discarded>>

\* TRUE if the promises alone would allow the grant.
Wins(n) == \E nodes \in {{log.rec.holder}, log.rec.v} \ {{}} : \A m \in nodes : ~IsBehind(wal[n], wal[m])

\* The limit of the design: a node cannot recognize a timeline from a lost Raft entry until its record lies on it.
IsUnaware(n) == fault = "log" /\ Last(wal[n]) # Last(own[n]) /\ \A i \in DOMAIN log.history : log.history[i] # Last(wal[n])

Elect(n) ==
    /\ Wins(n) /\ ~IsUnaware(n) /\ ~(KeeperStaysOut /\ Keeps(n))
    /\ ReachedIf(~HasPosition(n), 4, "an election waits for the acknowledged position")
    /\ CheckGrant => HasPosition(n)
    /\ Promote(n, log) /\ UNCHANGED accepted
    /\ Says(<<n, "is elected and promoted to timeline", TimelineOf(wal'[n]), "after record", Len(wal[n])>>)

Force(n) ==
    /\ accepted = {} /\ accepted' = {log.history}
    /\ Promote(n, [log EXCEPT !.acked = IF Clear THEN First ELSE @, !.abandoned = IF Abandon THEN @ \cup {log.history} ELSE @])
    /\ Says(<<"an operator forces a failover to", n, "after record", Len(wal[n])>>)

-----------------------------------------------------------------------------
(* The fault *)

\* The snapshot has a prefix of the node's WAL. With all of its WAL, this stands for a reverted witness.
\* A revert after the last promotion cannot affect the invariants.
Revert(n) ==
    /\ fault = "none" /\ fault' \in {"disk", "log"} /\ used.promotions < MaxPromotions
    /\ \E end \in DOMAIN wal[n] : wal' = [wal EXCEPT ![n] = SubSeq(@, 1, end)]
    /\ fault' = "disk" => wal' # wal
    /\ own' = [own EXCEPT ![n] = Shared(@, wal'[n])] /\ protected' = [protected EXCEPT ![n] = own'[n]]
    /\ log' = IF fault' = "log" THEN FirstLog ELSE log
    /\ primary' = IF fault' = "log" \/ primary = n THEN None ELSE primary
    /\ Says((IF wal' = wal THEN <<"a voter is reverted">> ELSE <<n, "is reverted to record", Len(wal'[n])>>)
            \o IF fault' = "log" THEN <<"and the Raft state goes back to the beginning">> ELSE <<>>)
    /\ UNCHANGED <<used, accepted, discarded>>

-----------------------------------------------------------------------------
Init ==
    /\ log = FirstLog /\ primary = a /\ wal = [n \in Nodes |-> First] /\ own = wal /\ protected = wal
    /\ fault = "none" /\ used = [promotions |-> 0, writes |-> 0]
    /\ accepted = {} /\ discarded = FALSE
    /\ step = <<a, "is the primary and waits for one of", Nodes \ {a}>>

Next ==
    \/ Write \/ Record \/ Renew
    \/ \E n \in Nodes : Receive(n) \/ Store(n) \/ Rejoin(n) \/ Elect(n) \/ Force(n) \/ Revert(n)

Spec == Init /\ [][Next]_vars

PrimaryHasPosition == primary # None => IsPrefix(log.acked, wal[primary])

RecordedCommitIsKept == ~discarded

NoFalseAlarm == fault = "none" => \A n \in Nodes : ~Keeps(n) /\ (Wins(n) => HasPosition(n))
=============================================================================
