------------------------------- MODULE Pause -------------------------------
(***************************************************************************)
(* Extends the protocol with a pause, in which the lease has no deadline,  *)
(* and with an operator's declaration that the holder's host is off. The   *)
(* declaration may be false, and it may reach the Raft log late.           *)
(***************************************************************************)
EXTENDS Quorate

CONSTANTS           \* The safeguards. Each broken variant disables one.
    NoExpiry,       \* A paused lease does not expire.
    ArmFirst,       \* The holder sets a deadline before it sends the renewal that completes a resume.
    CountDeclared   \* A declaration carries the renewal count, so a later renewal invalidates it.

VARIABLES
    pause,          \* "running", "paused", "resuming", or "armed" once the holder has sent its renewal for the resume.
    suspended,      \* The nodes whose guard enforces no deadline.
    declaring,      \* TRUE if a declaration for the first epoch is in flight and no renewal has invalidated it.
    misled          \* A history variable: TRUE if an operator has declared a host to be off while it was on.

paused == <<pause, suspended, declaring, misled>>
PauseView == <<View, paused>>

Pause ==
    /\ pause # "paused" /\ lastEpoch = 1 /\ lease # None
    /\ pause' = "paused"
    /\ Says(<<"an operator pauses the cluster">>)
    /\ UNCHANGED <<View, suspended, declaring, misled>>

Resume ==
    /\ pause = "paused"
    /\ pause' = IF lease = None THEN "running" ELSE "resuming"
    /\ Says(<<"an operator resumes the cluster">>)
    /\ UNCHANGED <<View, suspended, declaring, misled>>

\* The holder can learn of a pause after the resume has begun.
Suspend(n) ==
    /\ pause \in {"paused", "resuming"} /\ HoldsLease(n) /\ ~frozen[n] /\ n \notin suspended
    /\ suspended' = suspended \cup {n}
    /\ Says(<<n, "suspends its guard">>)
    /\ UNCHANGED <<View, pause, declaring, misled>>

RenewToResume(n) ==
    /\ pause = "resuming" /\ SendRenewal(n, Duration)
    /\ pause' = "armed"
    /\ suspended' = IF ArmFirst THEN suspended \ {n} ELSE suspended
    /\ UNCHANGED <<declaring, misled>>

Renewed ==
    /\ ApplyRenewal
    /\ pause' = IF pause = "armed" /\ renewal' # None THEN "running" ELSE pause
    /\ declaring' = (declaring /\ (renewal' = None \/ ~CountDeclared))
    /\ IF declaring /\ ~declaring' THEN Reached(23, "a renewal overtakes a declaration") ELSE TRUE
    /\ UNCHANGED <<suspended, misled>>

\* The agent stays frozen until the host has booted. The next agent gains no time from a renewal in flight.
PowerOff(n) ==
    /\ n = First /\ lastEpoch = 1 /\ ~frozen[n]
    /\ server' = [server EXCEPT ![n] = None]
    /\ left' = [left EXCEPT ![n] = 0]
    /\ frozen' = [frozen EXCEPT ![n] = TRUE]
    /\ renewal' = IF renewal = None \/ renewal.applied THEN None ELSE [renewal EXCEPT !.age = renewal.lasts]
    /\ suspended' = suspended \ {n}
    /\ Says(<<"the host of", n, "loses power">>)
    /\ UNCHANGED <<logged, disks, silence, expiring, ghosts, eager, pause, declaring, misled>>

\* The agents' checks cannot distinguish a network partition from a host that is off, so the model has none.
Declare ==
    /\ pause # "running" /\ lease # None /\ lease.epoch = 1 /\ ~declaring
    /\ declaring' = TRUE
    /\ misled' = (misled \/ ~frozen[lease.holder])
    /\ pause' = IF pause = "paused" THEN "resuming" ELSE pause
    /\ Says(<<"an operator declares", lease.holder, "down">>)
    /\ UNCHANGED <<View, suspended>>

\* The holder does not learn of this release, and its server keeps running until EndServer.
ReleaseDeclared ==
    /\ declaring /\ lease # None /\ lease.epoch = 1
    /\ lease' = None /\ expiring' = FALSE /\ silence' = 0 /\ declaring' = FALSE
    /\ pause' = IF pause = "paused" THEN pause ELSE "running"
    /\ DropsPromises
    /\ Says(<<"the coordinator releases the lease of", lease.holder>>)
    /\ UNCHANGED <<lastEpoch, grantee, rec, wal, life, promised, server, left, renewal, frozen, ghosts, eager, suspended, misled>>

Released(n) ==
    /\ Release(n)
    /\ pause' = IF pause = "paused" THEN pause ELSE "running"
    /\ UNCHANGED <<suspended, declaring, misled>>

\* A node without the lease clears the suspension once its server is read-only.
Unsuspend(n) ==
    /\ n \in suspended /\ ~HoldsLease(n) /\ ~IsPrimary(n) /\ ~frozen[n]
    /\ suspended' = suspended \ {n}
    /\ left' = [left EXCEPT ![n] = 0]
    /\ Says(<<n, "clears its guard">>)
    /\ UNCHANGED <<logged, disks, server, silence, renewal, expiring, frozen, ghosts, eager, pause, declaring, misled>>

\* Works like Tick, except that no deadline approaches on a node with a suspended guard.
TimePasses ==
    /\ \A n \in Nodes \ suspended : ~IsOverdue(n)
    /\ left' = [n \in Nodes |-> IF left[n] > 0 /\ n \notin suspended THEN left[n] - 1 ELSE left[n]]
    /\ silence' = IF lease = None THEN 0 ELSE Smaller(silence + 1, lease.lasts)
    /\ renewal' = IF renewal = None THEN None ELSE [renewal EXCEPT !.age = Smaller(@ + 1, renewal.lasts)]
    /\ Says(<<"time passes">>)
    /\ UNCHANGED <<logged, disks, server, expiring, frozen, ghosts, eager, paused>>

\* The actions of the main module. A holder may restart its server during a pause, but not during a resume.
Protocol ==
    /\ \/ \E n \in Nodes : Write(n) \/ Acknowledge(n) \/ EndServer(n) \/ Thaw(n)
       \/ \E n, p \in Nodes : Receive(n, p)
       \/ \E n \in Nodes : pause = "running" /\ (Promise(n) \/ (n \notin suspended /\ Grant(n)))
       \/ \E n \in Nodes : pause \in {"running", "paused"} /\ (Promote(n) \/ Restart(n) \/ SendRenewal(n, Duration))
       \/ \E n \in Nodes : Establish(n) \/ Admit(n)
       \/ (pause = "running" \/ ~NoExpiry) /\ ProposeExpiry
       \/ AnswerRenewal \/ LoseAnswer
    /\ UNCHANGED paused

Expired ==
    /\ (pause = "running" \/ ~NoExpiry) /\ Expire
    /\ pause' = IF pause = "paused" THEN pause ELSE "running"
    /\ UNCHANGED <<suspended, declaring, misled>>

PauseInit == Init /\ pause = "running" /\ suspended = {} /\ declaring = FALSE /\ misled = FALSE

PauseNext ==
    \/ Protocol \/ Renewed \/ Expired \/ TimePasses \/ Pause \/ Resume \/ Declare \/ ReleaseDeclared
    \/ \E n \in Nodes : Suspend(n) \/ Unsuspend(n) \/ RenewToResume(n) \/ Released(n) \/ PowerOff(n)

PauseSpec == PauseInit /\ [][PauseNext]_<<vars, paused>>

ASSUME \A register \in 23..24 : TLCSet(register, 0)

\* S1 with its exception. S2 has none: the configuration checks NoAcknowledgedWriteIsLost as it is.
OneWritableUnlessMisled ==
    \/ AtMostOneWritable
    \/ misled /\ Reached(24, "two servers are writable after a false declaration")
=============================================================================
