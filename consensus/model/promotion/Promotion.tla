----------------------------- MODULE Promotion -----------------------------
(***************************************************************************)
(* A promotion through the fence, step by step on one node. PostgreSQL 19  *)
(* removes both signal files when it leaves recovery, so neither can stay  *)
(* a directory. The promotion lock takes their place: a directory named    *)
(* recovery.conf, which makes every start fail.                            *)
(*                                                                         *)
(* Between any two steps, a server can exit, PostgreSQL can be started by  *)
(* hand, the guard can restore a directory, the agent can crash, and the   *)
(* host can lose power.                                                    *)
(***************************************************************************)
EXTENDS Integers, TLC

CONSTANTS           \* The safeguards. Each broken variant disables one.
    PromotionLock,  \* The lock is created before the fence is lowered,
    LockSynced,     \*   and is on disk by then.
    EarlierStarts,  \* The agent then checks that its own server still runs, because another may have passed the lock.
    FenceSynced,    \* The restored fence is on disk before the lock is removed.
    GuardKeepsLock  \* Only the agent's operation thread removes the lock.

VARIABLES
    removed,        \* The signal files that a promotion of this PostgreSQL version removes.
    files,          \* What processes see of each name: "directory", "file" or "missing".
    durable,        \* What survives a power loss.
    server,         \* The phase of the only server that can own postmaster.pid.
    isByHand,       \* TRUE if the agent has not started that server.
    next,           \* The agent's next step.
    step            \* A description of the last action. It is not part of the state (see View).

View == <<removed, files, durable, server, isByHand, next>>
Signals == {"standby.signal", "recovery.signal"}
Lock == "recovery.conf"
Names == Signals \cup {Lock}

Reached(register, what) ==
    IF TLCGet(register) = 0 THEN PrintT(<<"reached", what>>) /\ TLCSet(register, 1) ELSE TRUE
ASSUME \A register \in 1..3 : TLCSet(register, 0)
ReachedIf(condition, register, what) == IF condition THEN Reached(register, what) ELSE TRUE

Says(words) == step' = words
Becomes(name, kind) == files' = [files EXCEPT ![name] = kind]

\* Replacing a file with a directory, or the reverse, takes two steps. The name is missing between them.
Replaces(who, name, kind) ==
    /\ files[name] # kind
    /\ IF files[name] = "missing"
       THEN Becomes(name, kind) /\ Says(<<who, "creates the", kind, name>>)
       ELSE Becomes(name, "missing") /\ Says(<<who, "removes the", files[name], name>>)

-----------------------------------------------------------------------------
(* PostgreSQL *)

StartByHand ==
    /\ server = "none" /\ server' = "checks lock" /\ isByHand' = TRUE
    /\ Says(<<"PostgreSQL is started by hand">>)
    /\ UNCHANGED <<files, durable, next>>

Checks(phase, name, result) ==
    /\ server = phase /\ server' = result
    /\ Says(<<"the server looks for", name, "and finds:", files[name]>>)
    /\ UNCHANGED <<files, durable, isByHand, next>>

\* With recovery.signal alone, recovery ends by itself. That fails only if the name is a directory.
ReadSignals ==
    \/ /\ Checks("checks lock", Lock, IF files[Lock] = "missing" THEN "checks standby" ELSE "none")
       /\ ReachedIf(\A name \in Signals : files[name] = "missing", 1, "only the lock stops a start by hand")
    \/ Checks("checks standby", "standby.signal", IF files["standby.signal"] = "missing" THEN "checks recovery" ELSE "read-only")
    \/ Checks("checks recovery", "recovery.signal", IF files["recovery.signal"] = "directory" THEN "none" ELSE "writable")

\* The agent promotes its own server. An operator can try whenever the lease holder is not promoting.
Promote ==
    /\ server = "read-only" /\ (IF isByHand THEN next = "idle" ELSE next = "lower")
    /\ \A name \in removed : files[name] = "file"
    /\ server' = "writable" /\ files' = [name \in Names |-> IF name \in removed THEN "missing" ELSE files[name]]
    /\ ReachedIf(removed = Signals, 2, "a promotion removes both signal files")
    /\ Says(<<"the server is promoted">>)
    /\ UNCHANGED <<durable, isByHand, next>>

Exit ==
    /\ server # "none" /\ server' = "none"
    /\ Says(<<"the server exits">>)
    /\ UNCHANGED <<files, durable, isByHand, next>>

-----------------------------------------------------------------------------
(* The agent and the guard *)

Step(from, to) == next = from /\ next' = to /\ UNCHANGED <<server, isByHand>>

SetLock ==
    /\ Step("lock", "check") /\ Becomes(Lock, IF PromotionLock THEN "directory" ELSE "missing")
    /\ durable' = IF LockSynced THEN files' ELSE durable
    /\ Says(<<IF PromotionLock THEN "the agent creates the lock" ELSE "the agent creates no lock">>)

CheckServer ==
    /\ Step("check", "lower") /\ (EarlierStarts => ~isByHand)
    /\ Says(<<"the agent decides to lower the fence">>)
    /\ UNCHANGED <<files, durable>>

Lower == Step("lower", "lower") /\ (\E name \in removed : Replaces("the agent", name, "file")) /\ UNCHANGED durable

\* The agent cleans up after the promotion, when it gives up at any step, and after its own start.
Finish ==
    /\ next \in {"check", "lower", "idle"} /\ Step(next, "restore")
    /\ Says(<<"the agent begins to clean up">>)
    /\ UNCHANGED <<files, durable>>

\* The guard and the agent's deadline thread can do this at any time, even while the fence is being lowered.
Restore == Step(next, next) /\ (\E name \in Signals : Replaces("the agent or the guard", name, "directory")) /\ UNCHANGED durable

RemoveLock ==
    /\ Step("restore", "idle") \/ (~GuardKeepsLock /\ Step(next, next))
    /\ \A name \in Signals : files[name] = "directory"
    /\ durable' = IF FenceSynced THEN files ELSE durable
    /\ Becomes(Lock, "missing")
    /\ Says(<<IF next = "restore" THEN "the agent" ELSE "the guard", "removes the lock">>)

-----------------------------------------------------------------------------
(* Faults, and the disk *)

CrashAgent == Step(next, "idle") /\ Says(<<"the agent crashes">>) /\ UNCHANGED <<files, durable>>

\* The kernel writes changes that were not synced in any order.
WriteBack(name) ==
    /\ durable[name] # files[name] /\ durable' = [durable EXCEPT ![name] = files[name]]
    /\ Says(<<"the change of", name, "reaches the disk">>)
    /\ UNCHANGED <<files, server, isByHand, next>>

LosePower ==
    /\ files' = durable /\ server' = "none" /\ next' = "idle"
    /\ ReachedIf(\A name \in Signals : durable[name] = "missing", 3, "the host boots without signal files")
    /\ Says(<<"the host loses power and boots">>)
    /\ UNCHANGED <<durable, isByHand>>

-----------------------------------------------------------------------------
Init ==
    /\ removed \in {{"standby.signal"}, Signals}
    /\ files = [name \in Names |-> IF name = Lock THEN "missing" ELSE "directory"] /\ durable = files
    /\ server = "read-only" /\ isByHand = FALSE /\ next = "lock"
    /\ step = <<"a standby of PostgreSQL", IF removed = Signals THEN 19 ELSE 18, "runs behind the fence">>

Next ==
    /\ UNCHANGED removed
    /\ \/ StartByHand \/ ReadSignals \/ Promote \/ Exit
       \/ SetLock \/ CheckServer \/ Lower \/ Finish \/ Restore \/ RemoveLock
       \/ CrashAgent \/ LosePower \/ \E name \in Names : WriteBack(name)

Spec == Init /\ [][Next]_<<View, step>>

\* S4.
StartedByHandIsReadOnly == ~(isByHand /\ server = "writable")
=============================================================================
