------------------------------ MODULE Restart ------------------------------
(***************************************************************************)
(* A clean restart of the primary that continues its timeline, step by     *)
(* step on one node. The fence must be absent for such a start, and the    *)
(* start lock takes its place: a line in postgresql.auto.conf that only    *)
(* the agent's own postmaster can read.                                    *)
(*                                                                         *)
(* Between any two steps, PostgreSQL can be started by hand, the agent can *)
(* crash, the host can lose power, and the lease deadline can pass. A      *)
(* frozen agent is one that takes no step. The action ContinueTimeline in  *)
(* ../Quorate.tla covers the effect on the other nodes.                    *)
(***************************************************************************)
EXTENDS Integers, Sequences, TLC

CONSTANT MaxWal     \* The maximum number of WAL records. A clean shutdown writes one.

CONSTANTS           \* The safeguards. Each broken variant disables one.
    StartLock,      \* The start lock is written before the fence is removed,
    LockSynced,     \*   and is on disk by then.
    FenceFirst,     \* The fence is restored before the start lock is removed,
    FenceSynced,    \*   and is on disk by then.
    EarlierStarts,  \* The agent waits for postmasters that read their configuration before the start lock.
    CleanShutdown,  \* pg_control must have the state "shut down",
    RecentShutdown, \*   with a checkpoint after the position that the running server last reported.
    OneAttempt,     \* The agent uses that position for one attempt only.
    HeldProcess,    \* The server's process exists, and waits, before the fence is removed.
    LeaseCheck      \* The agent checks its lease before it lets that process continue.

VARIABLES           \* The data directory.
    files,          \* The subset of {"fence", "lock"} that processes see.
    durable,        \* The subset that survives a power loss.
    wal,            \* A sequence of the records "write" and "shutdown".
    isShutDown      \* TRUE if pg_control has the state "shut down", at the last record.

VARIABLES           \* The processes.
    postmaster,     \* The phase of the postmaster that "agent" or "hand" has started (see Phases).
    next,           \* The agent's next step.
    served,         \* The last position that the running server reported to this agent, or 0.
    guard           \* "armed" until the lease deadline, then the guard's next step, and finally "done".

VARIABLES
    acked,          \* The WAL of this timeline that the standbys have.
    step            \* A description of the last action. It is not part of the state (see View).

data == <<wal, isShutDown, acked>>
View == <<files, durable, data, postmaster, next, served, guard>>
vars == <<View, step>>

Starters == {"agent", "hand"}
Phases == {"none", "held", "launched", "configured", "starting", "read-only", "writable"}
Name(s) == IF s = "agent" THEN "the agent's postmaster" ELSE "the postmaster started by hand"

HasPidFile(s) == postmaster[s] \in {"starting", "read-only", "writable"}

\* A postmaster enters the data directory and creates postmaster.pid only after it has read its
\* configuration. Until then, a scan for the processes of this data directory does not find it. The
\* process that the agent holds is in the directory from the beginning.
IsFound(s) == HasPidFile(s) \/ (s = "agent" /\ HeldProcess /\ postmaster[s] # "none")
IsDown == \A s \in Starters : ~IsFound(s)

Reached(register, what) ==
    IF TLCGet(register) = 0 THEN PrintT(<<"reached", what>>) /\ TLCSet(register, 1) ELSE TRUE
ASSUME \A register \in 1..6 : TLCSet(register, 0)
ReachedIf(condition, register, what) == IF condition THEN Reached(register, what) ELSE TRUE

Says(words) == step' = words

-----------------------------------------------------------------------------
(* PostgreSQL *)

Enters(s, phase) == postmaster' = [postmaster EXCEPT ![s] = phase]

StartByHand ==
    /\ postmaster["hand"] = "none" /\ Enters("hand", "launched")
    /\ Says(<<"PostgreSQL is started by hand">>)
    /\ UNCHANGED <<files, durable, data, next, served, guard>>

ReadConfig(s) ==
    /\ postmaster[s] = "launched"
    /\ IF s = "hand" /\ "lock" \in files
       THEN /\ Enters(s, "none")
            /\ ReachedIf("fence" \notin files, 1, "only the start lock stops a start by hand")
            /\ Says(<<Name(s), "fails at the start lock">>)
       ELSE Enters(s, "configured") /\ Says(<<Name(s), "reads its configuration">>)
    /\ UNCHANGED <<files, durable, data, next, served, guard>>

CreatePidFile(s) ==
    /\ postmaster[s] = "configured" /\ (\A other \in Starters : ~HasPidFile(other)) /\ Enters(s, "starting")
    /\ Says(<<Name(s), "creates postmaster.pid">>)
    /\ UNCHANGED <<files, durable, data, next, served, guard>>

ReadSignals(s) ==
    /\ postmaster[s] = "starting"
    /\ IF "fence" \in files
       THEN Enters(s, "read-only") /\ Says(<<Name(s), "finds the fence and enters recovery">>)
       ELSE Enters(s, "writable") /\ Says(<<Name(s), "finds no fence and is writable">>)
    /\ isShutDown' = FALSE
    /\ UNCHANGED <<files, durable, wal, acked, next, served, guard>>

\* Covers a crash, a failed start, and a kill by one of the agent's rules.
Exit(s) ==
    /\ postmaster[s] # "none" /\ Enters(s, "none")
    /\ Says(<<Name(s), "exits">>)
    /\ UNCHANGED <<files, durable, data, next, served, guard>>

\* The server writes WAL also while it is closed to clients, and its standbys receive it.
Write ==
    /\ postmaster["agent"] = "writable" /\ Len(wal) < MaxWal
    /\ wal' = Append(wal, "write") /\ acked' = wal'
    /\ ReachedIf(wal[Len(wal)] = "shutdown" /\ next = "idle" /\ files = {"fence"}, 2, "the timeline continues after a restart")
    /\ Says(<<"the server writes record", Len(wal) + 1>>)
    /\ UNCHANGED <<files, durable, isShutDown, postmaster, next, served, guard>>

-----------------------------------------------------------------------------
(* The agent *)

Step(from, to) == next = from /\ next' = to

Observe ==
    /\ next = "idle" /\ postmaster["agent"] = "writable" /\ served' = Len(wal)
    /\ Says(<<"the server reports that its WAL ends at record", Len(wal)>>)
    /\ UNCHANGED <<files, durable, data, postmaster, next, guard>>

Locks ==
    /\ files' = IF StartLock THEN files \cup {"lock"} ELSE files
    /\ durable' = IF StartLock /\ LockSynced THEN durable \cup {"lock"} ELSE durable
    /\ Says(<<IF StartLock THEN "the agent writes the start lock" ELSE "the agent writes no start lock">>)
    /\ UNCHANGED <<data, postmaster, served, guard>>

\* Keeps a start by hand from emptying the unlogged tables after the stop. Safety does not need this step.
LockEarly == Step("idle", "stop") /\ postmaster["agent"] = "writable" /\ served # 0 /\ Locks

ShutDown ==
    /\ next \in {"idle", "stop"} /\ next' = "idle" /\ postmaster["agent"] = "writable" /\ Len(wal) < MaxWal
    /\ Enters("agent", "none")
    /\ wal' = Append(wal, "shutdown") /\ acked' = wal' /\ isShutDown' = TRUE
    /\ Says(<<"the agent shuts the server down, with the checkpoint in record", Len(wal')>>)
    /\ UNCHANGED <<files, durable, served, guard>>

\* Begins an attempt. The model also allows one after a crash, and without a safe lease.
Lock == Step("idle", "await") /\ postmaster["agent"] = "none" /\ served # 0 /\ Locks

AwaitStarts ==
    /\ Step("await", "verify")
    /\ IsDown /\ (EarlierStarts => postmaster["hand"] # "configured")
    /\ Says(<<"the agent finds no postmaster">>)
    /\ UNCHANGED <<files, durable, data, postmaster, served, guard>>

Verify ==
    /\ Step("verify", IF HeldProcess THEN "hold" ELSE "unfence")
    /\ CleanShutdown => isShutDown
    /\ RecentShutdown => Len(wal) > served
    /\ ReachedIf(\E i \in 1..(Len(wal) - 1) : wal[i] = "shutdown", 3, "the server is restarted twice")
    /\ Says(<<"the agent accepts pg_control with a checkpoint in record", Len(wal)>>)
    /\ UNCHANGED <<files, durable, data, postmaster, served, guard>>

Hold ==
    /\ Step("hold", "unfence") /\ Enters("agent", "held")
    /\ Says(<<"the agent creates the server's process, which waits">>)
    /\ UNCHANGED <<files, durable, data, served, guard>>

RemoveFence ==
    /\ Step("unfence", "lease") /\ files' = files \ {"fence"}
    /\ ReachedIf(guard = "done", 4, "the agent removes the fence after the guard has finished")
    /\ Says(<<"the agent removes the fence">>)
    /\ UNCHANGED <<durable, data, postmaster, served, guard>>

CheckLease ==
    /\ Step("lease", "launch") /\ (LeaseCheck => guard = "armed")
    /\ Says(<<IF LeaseCheck THEN "the agent finds its lease safe" ELSE "the agent does not check its lease">>)
    /\ UNCHANGED <<files, durable, data, postmaster, served, guard>>

Launch ==
    /\ Step("launch", "finish") /\ (HeldProcess => postmaster["agent"] = "held") /\ Enters("agent", "launched")
    /\ Says(<<"the agent starts PostgreSQL">>)
    /\ UNCHANGED <<files, durable, data, served, guard>>

\* A process that still waits exits when the agent closes its pipe.
ClosesPipe == Enters("agent", IF postmaster["agent"] = "held" THEN "none" ELSE postmaster["agent"])

\* The agent cleans up when the server is up, and equally when it gives up at any step.
Finish ==
    /\ next \notin {"idle", "fence", "unlock"}
    /\ next' = IF FenceFirst THEN "fence" ELSE "unlock"
    /\ served' = IF OneAttempt THEN 0 ELSE served
    /\ ClosesPipe
    /\ Says(<<"the agent ends the attempt">>)
    /\ UNCHANGED <<files, durable, data, guard>>

RestoreFence ==
    /\ Step("fence", IF FenceFirst THEN "unlock" ELSE "idle")
    /\ files' = files \cup {"fence"}
    /\ durable' = IF FenceSynced THEN durable \cup {"fence"} ELSE durable
    /\ Says(<<"the agent restores the fence">>)
    /\ UNCHANGED <<data, postmaster, served, guard>>

RemoveLock ==
    /\ Step("unlock", IF FenceFirst THEN "idle" ELSE "fence")
    /\ files' = files \ {"lock"}
    /\ Says(<<"the agent removes the start lock">>)
    /\ UNCHANGED <<durable, data, postmaster, served, guard>>

-----------------------------------------------------------------------------
(* The guard. The agent's own deadline thread takes the same steps. *)

PassDeadline ==
    /\ guard = "armed" /\ guard' = "kill"
    /\ Says(<<"the lease deadline passes">>)
    /\ UNCHANGED <<files, durable, data, postmaster, next, served>>

GuardKills ==
    /\ guard = "kill" /\ guard' = "fence"
    /\ postmaster' = [s \in Starters |-> IF IsFound(s) THEN "none" ELSE postmaster[s]]
    /\ ReachedIf(next = "launch" /\ postmaster["agent"] = "held", 5, "the guard kills the waiting process")
    /\ Says(<<"the guard kills the processes that it finds in the data directory">>)
    /\ UNCHANGED <<files, durable, data, next, served>>

\* The guard does not sync the directory, and leaves the start lock in place.
GuardFences ==
    /\ guard = "fence" /\ guard' = "done"
    /\ files' = files \cup {"fence"}
    /\ Says(<<"the guard restores the fence">>)
    /\ UNCHANGED <<durable, data, postmaster, next, served>>

-----------------------------------------------------------------------------
(* Faults, and the disk *)

\* The next agent remembers nothing, and cleans up before it starts a server.
Forgets == next' = (IF FenceFirst THEN "fence" ELSE "unlock") /\ served' = 0

CrashAgent ==
    /\ Forgets /\ ClosesPipe
    /\ Says(<<"the agent crashes, and a new agent starts">>)
    /\ UNCHANGED <<files, durable, data, guard>>

\* The kernel writes changes that were not synced in any order.
WriteBack(file) ==
    /\ durable' = (durable \ {file}) \cup (files \cap {file}) /\ durable' # durable
    /\ Says(<<"the change of the", file, "reaches the disk">>)
    /\ UNCHANGED <<files, data, postmaster, next, served, guard>>

LosePower ==
    /\ files' = durable /\ postmaster' = [s \in Starters |-> "none"] /\ guard' = "done" /\ Forgets
    /\ ReachedIf(durable = {"lock"}, 6, "the host boots with the start lock and without the fence")
    /\ Says(<<"the host loses power and boots">>)
    /\ UNCHANGED <<durable, data>>

\* The volume is reverted to a snapshot. No check can help against a revert between that check and the
\* start, so the model excludes it.
Revert ==
    /\ IsDown /\ postmaster["agent"] = "none" /\ next \in {"idle", "await", "verify"}
    /\ \E position \in 1..(Len(wal) - 1) :
          /\ wal' = SubSeq(wal, 1, position) /\ isShutDown' = (wal[position] = "shutdown")
          /\ Says(<<"the data is reverted to a snapshot that ends at record", position>>)
    /\ UNCHANGED <<files, durable, acked, postmaster, next, served, guard>>

-----------------------------------------------------------------------------
(* The specification *)

Init ==
    /\ files = {"fence"} /\ durable = {"fence"}
    /\ wal = <<"write">> /\ acked = wal /\ isShutDown = FALSE
    /\ postmaster = [s \in Starters |-> IF s = "agent" THEN "writable" ELSE "none"]
    /\ next = "idle" /\ served = 0 /\ guard = "armed"
    /\ step = <<"the primary runs, with the fence in place">>

Next ==
    \/ StartByHand \/ Write
    \/ \E s \in Starters : ReadConfig(s) \/ CreatePidFile(s) \/ ReadSignals(s) \/ Exit(s)
    \/ Observe \/ LockEarly \/ ShutDown \/ Lock \/ AwaitStarts \/ Verify \/ Hold \/ RemoveFence
    \/ CheckLease \/ Launch \/ Finish \/ RestoreFence \/ RemoveLock
    \/ PassDeadline \/ GuardKills \/ GuardFences
    \/ CrashAgent \/ LosePower \/ Revert
    \/ \E file \in {"fence", "lock"} : WriteBack(file)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(* Invariants *)

TypesFit ==
    /\ files \cup durable \subseteq {"fence", "lock"}
    /\ postmaster \in [Starters -> Phases] /\ served \in 0..MaxWal

\* S4.
StartedByHandIsReadOnly == postmaster["hand"] # "writable"

\* S5. Quorate.tla relies on this for S1.
NotWritableAfterTheGuard == guard = "done" => postmaster["agent"] # "writable"

\* A server that lacked WAL of its own timeline would write other records at positions that the standbys
\* already have, and they would not notice.
TimelineHasOneHistory == postmaster["agent"] = "writable" => wal = acked
=============================================================================
