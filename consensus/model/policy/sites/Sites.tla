------------------------------- MODULE Sites -------------------------------
(***************************************************************************)
(* Extends the protocol with two sites and with cascading replication. The *)
(* primary may still choose any synchronous set, so the results hold for   *)
(* every policy that selects standbys by site.                             *)
(***************************************************************************)
EXTENDS Quorate

CONSTANTS
    Home,           \* The nodes in the site of First. All other nodes are in the second site.
    Initial,        \* The synchronous standbys at the start.
    Downstream      \* The nodes that have a configured upstream.

CONSTANTS           \* The safeguards. A broken variant disables one of these, or one of the main module.
    CountLocal,     \* The guarantee needs fewer local members than copies, not just one remote member.
    CutCascade      \* A promise also stops a WAL receiver that points at a standby.

VARIABLE cascading  \* The standbys whose WAL receiver points at their upstream instead of the primary.

SitesView == <<View, cascading>>

RemoteFrom(n) == IF n \in Home THEN Nodes \ Home ELSE Home
RemoteMembers == Members \cap RemoteFrom(rec.holder)
LocalMembers == Members \ RemoteMembers

GuaranteesRemoteCopy ==
    IF CountLocal THEN rec.v # {} /\ Cardinality(LocalMembers) < ReliedOn ELSE RemoteMembers # {}

\* Replaces Streams in every configuration, so a cascaded standby neither acknowledges nor confirms WAL.
StreamsDirectly(n, p) ==
    /\ n # p /\ ~IsPrimary(n) /\ IsPrimary(p) /\ n \notin cascading
    /\ promised[n] <= server[p].epoch
    /\ IsPrefix(wal[n], wal[p])

\* The agent's other conditions depend on statuses that may be stale, so the model has none of them.
FollowUpstream(n) ==
    /\ n \notin cascading /\ ~IsPrimary(n) /\ ~HoldsLease(n) /\ promised[n] <= lastEpoch
    /\ cascading' = cascading \cup {n}
    /\ Says(<<n, "points its WAL receiver at its upstream">>)
    /\ UNCHANGED View

LeaveUpstream(n) ==
    /\ cascading' = cascading \ {n}
    /\ Says(<<n, "leaves its upstream">>)
    /\ UNCHANGED View

\* The upstream is any other node. It may have promised, have WAL of any epoch, or have been promoted.
ReceiveCascaded(n, upstream) ==
    /\ Len(wal[n]) < Len(wal[upstream]) /\ IsPrefix(wal[n], wal[upstream])
    /\ wal' = [wal EXCEPT ![n] = Append(@, wal[upstream][Len(@) + 1])]
    /\ IF report[upstream] # None THEN Reached(23, "a standby receives WAL from an upstream that has promised") ELSE TRUE
    /\ IF LastOf(wal'[n]) < promised[n] THEN Reached(24, "an upstream sends WAL of an older epoch") ELSE TRUE
    /\ Says(<<n, "receives record", Len(wal[n]) + 1, "from its upstream", upstream>>)
    /\ UNCHANGED <<logged, life, promised, report, server, time, ghosts, eager, cascading>>

\* Removes members from the sync record and keeps q, which needs no confirmation. This is how local
\* standbys leave the record while commits wait for a remote standby.
Shrink(p) ==
    /\ IsRecorded(p) /\ server[p].sure /\ rec.v # {}
    /\ LET staying == {m \in rec.v : m[1] \in server[p].set.s}
       IN /\ rec.q <= Cardinality(staying)
          /\ Rewrite(p, staying, rec.q)
          /\ Says(<<p, "records that an election still needs", rec.q, "of", server[p].set.s>>)
    /\ IF LocalMembers' # LocalMembers THEN Reached(25, "a local member is removed without confirmation") ELSE TRUE

\* The actions of the main module. A promise or a writable start stops the node's WAL receiver.
Protocol ==
    /\ Next \/ \E p \in Nodes : Shrink(p)
    /\ cascading' = {n \in cascading : server'[n] = None /\ (CutCascade => promised'[n] <= promised[n])}

Situations ==
    /\ IF acked' # acked /\ GuaranteesRemoteCopy /\ LocalMembers # {}
       THEN Reached(26, "a remote copy is guaranteed by a record with a local member") ELSE TRUE
    /\ IF acked' # acked /\ LocalMembers # {} /\ \A n \in RemoteFrom(rec.holder) : ~IsPrefix(acked', wal[n])
       THEN Reached(27, "a write is acknowledged in one site after a fallback") ELSE TRUE
    /\ IF rec' # rec /\ Len(acked) > 1 /\ ~GuaranteesRemoteCopy /\ GuaranteesRemoteCopy'
       THEN Reached(28, "the guarantee returns after a fallback") ELSE TRUE
    /\ IF lastEpoch' > lastEpoch /\ Len(acked) > 1 /\ Reporting \subseteq RemoteFrom(rec.holder)
       THEN Reached(29, "the other site elects a primary by itself after a write") ELSE TRUE
    /\ IF acked' # acked /\ rec.holder \notin Home /\ GuaranteesRemoteCopy
       THEN Reached(30, "a primary in the second site guarantees a remote copy") ELSE TRUE
    /\ IF cascading' # cascading /\ promised' # promised
       THEN Reached(31, "a promise stops a cascaded WAL receiver") ELSE TRUE

ASSUME \A register \in 23..31 : TLCSet(register, 0)

SitesInit ==
    /\ cascading = {}
    /\ \E k \in Counts :
          /\ InitWith([s |-> Initial, k |-> k], Duration)
          /\ step = <<First, "is primary in epoch 1, with", k, "of", Initial>>

SitesNext ==
    \/ Protocol /\ Situations
    \/ \E n \in Downstream : FollowUpstream(n)
    \/ \E n \in cascading : LeaveUpstream(n) \/ \E upstream \in Others(n) : ReceiveCascaded(n, upstream)

SitesSpec == SitesInit /\ [][SitesNext]_<<vars, cascading>>

\* A state constraint. TLC still checks the invariants in the state that the grant produces.
UntilGrant == lastEpoch = 1

\* S9. The copy is on a member of the record, which is stronger than the guarantee.
AcknowledgedWritesAreRemote == GuaranteesRemoteCopy => \E n \in RemoteMembers : IsPrefix(acked, wal[n])

\* Until the grant, the position that a standby has reported is the end of its WAL.
PromisedPositionIsFinal == \A n \in Reporting : report[n].life = life[n] => report[n].end = Len(wal[n])
=============================================================================
