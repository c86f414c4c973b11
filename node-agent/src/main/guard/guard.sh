#!/bin/sh
# The guard: ends PostgreSQL when the lease's deadline has passed, whatever has become of the agent.
#
#   guard.sh DATA_DIRECTORY LEASE_DIRECTORY SEAT [BOOT_ID_FILE [FIRED [WAITING_SINCE]]]
#
# Two of them watch the same deadline, in the seats 1 and 2, so that one that is killed leaves another. Each starts the other
# again when that has made no round for 2 s: the agent does so sooner, if it can. A guard in a seat of another name is one on
# trial: it watches nobody, and leaves after a minute.
#
# The lease directory holds
#   deadline      one line of the agent's, replaced by rename: "BOOT_ID VALUE". VALUE is the deadline in centiseconds of
#                 boot time, or "none" (no lease: PostgreSQL runs read-only, if at all), "paused" (the cluster is), or
#                 "stop" (the agent shuts down in order; the guard leaves).
#   postmaster    one line of the agent's, replaced by rename: "BOOT_ID PID STARTED ...", the postmaster that it saw last. It is
#                 ended with all that works beside it, also when the data directory has been renamed: see `follow_server`.
#   guard.SEAT.pid     the guard's pid; who finds another living guard's there has been replaced, and leaves
#   guard.SEAT.alive   "PID CENTISECONDS": the guard's last round
#   guard.SEAT.delay   "PID CENTISECONDS DELAY": the time and the result of the last `measure_delay`, or "PID 0 0" before the first.
#                      Guards of earlier versions do not write this file, and the agent replaces them.
#   guard.SEAT.sleep   a named pipe that the agent keeps open while the guard may sleep; see `sleep_unarmed`
#
# Whatever cannot be read as one of these counts as a deadline that has passed: a missing file, a garbled line, a deadline
# of another boot, a clock that does not answer, a lease directory that vanished. FIRED and WAITING_SINCE are the guard's own,
# see `again`.
# The log goes to stderr, the noise of what may fail to stdout: start it with /dev/null there, it opens none itself.
#
# Delay: the deadline is checked every 200 ms and when it is due. The guard signals the recorded postmaster and its children before
# it logs or scans /proc, because a process with a pending SIGKILL executes nothing more, however long it takes to exit. The guard
# measures this delay against the real server (`measure_delay`), and the lease margin covers it.
# Two shells: a round costs little, and the process that sleeps after it ten times as much. bash can wait without one, so the
# guard goes on in bash, where that is installed, once its first round has found nothing to do (`calm_down`). Whatever needs
# a process is done in sh: when none can be had bash stands still for up to 15 s, while sh goes on (`again`). Where sh is bash,
# too, the guard waits in the same way, and does without a process while the deadline is near (`has_time`).
# Never early: the deadline is rounded down by the agent, the clock by the kernel, and a round reads the clock before it
# reads the deadline.

data=$1
lease=$2
seat=$3
boot_id_file=${4:-/proc/sys/kernel/random/boot_id}
fired=${5:-}
waiting_since=${6:-}
self=$0
quick_shell=/bin/bash
case $seat in
    1) other=2 ;;
    2) other=1 ;;
    *) other= ;;
esac
# In centiseconds: after this silence the other one counts as gone; a sign of life is fresh for the second time; the third
# is what a guard on trial is given.
longest_silence=200
fresh=50
longest_trial=6000
# For so long bash tries to get a process.
longest_fork=1600
# In centiseconds: the interval between measurements, and how far ahead the deadline must be for one.
measurement_interval=500
measurement_distance=300
# In centiseconds: a guard that is runnable is starved or busy, not dead, and is not replaced before this silence.
longest_starvation=3000

# It outlives the agent, the agent's terminal and everybody's polite requests.
trap '' HUP INT QUIT TERM USR1 USR2 ALRM PIPE TSTP TTIN TTOU
exec 3>&2 2>&1
# Unless a guard has started it: then it is where that one is.
[ $# -gt 4 ] || cd / || :

# A shell that cannot fork ends. That happens when processes or memory run out, which is no moment to be without a guard:
# executing itself needs no fork. The deadline acted upon is passed on, so that it is not acted upon again.
again() {
    [ -z "$leaving" ] || return
    beat
    exec sh "$self" "$data" "$lease" "$seat" "$boot_id_file" "$fired" "$waiting_since" 2>&3 4<&- 5<&-
}
leaving='' is_mute='' is_heard='' server_boot='' server_pid='' server_start=''
is_ending='' next_round='' next_measurement=0 coasted=''
trap again EXIT

# From here on in sh, if it is bash that reads this. bash goes on where this program can no longer be read.
need_processes() {
    [ -z "$is_quick" ] || [ ! -r "$self" ] || again
}
is_quick='' is_bash_all='' can_wait=''
if [ -n "${BASH_VERSION:-}" ]; then
    if [ -p /proc/self/fd/4 ]; then is_quick=yes can_wait=yes; else is_bash_all=yes; fi
fi

# There is no other shell than bash, and the deadline may pass while that tries to get a process: no moment to ask for one.
has_time() {
    [ -n "$is_bash_all" ] || return 0
    case $value in
        [1-9]*) [ "$order" = "$fired" ] || [ $((value - now)) -gt $longest_fork ] ;;
    esac
}

log() {
    echo "guard $seat ($$) at boot time ${now:-unknown} cs: $*" >&3
}

leave() {
    leaving=yes
    exit 0
}

# Only builtins from here to raise_fence: a round must not fail for want of a process.

read_boot_id() {
    boot_id=
    read -r boot_id <"$boot_id_file" || boot_id=
}

# now: centiseconds since boot, suspended time included; empty when not known.
read_clock() {
    now=
    read -r uptime idle </proc/uptime || return
    case $uptime in
        *.[0-9][0-9]) now=${uptime%.*}${uptime#*.} ;;
    esac
    # In the first second of a boot it begins with a zero, which counts as octal.
    case $now in
        0* | *[!0-9]*) now= ;;
    esac
}

# order: what the agent wrote last. A line without an end is no line.
read_order() {
    boot='' value='' rest=''
    order=missing
    [ -f "$lease/deadline" ] || return
    if read -r boot value rest <"$lease/deadline"; then
        order="$boot $value $rest"
    else
        order="garbled: $boot $value $rest"
        boot=
    fi
}

# True also when it is not known: every answer that is not a clear no is a yes.
is_passed() {
    [ -n "$boot_id" ] && [ "$boot" = "$boot_id" ] && [ -z "$rest" ] || return 0
    case $value in
        none | paused | stop) return 1 ;;
        # Sixteen digits are longer than any machine runs, and still within what the shell can compare; nobody writes a
        # zero before a number.
        '' | 0* | *[!0-9]* | ????????????????*) return 0 ;;
    esac
    [ -n "$now" ] && [ "$now" -lt "$value" ] && return 1
    return 0
}

# server: the postmaster that the agent saw last, if it still runs, and no longer where the data directory's name leads. Its start
# tells it from a later process of the same number. What was read last counts when the lease directory has been renamed as well.
find_server() {
    server=
    read_postmaster && [ ! "/proc/$server_pid/cwd" -ef "$data" ] && is_postmaster_running && server=$server_pid
}

read_postmaster() {
    [ ! -f "$lease/postmaster" ] || read -r server_boot server_pid server_start nothing <"$lease/postmaster" || return
    [ "$server_boot" = "$boot_id" ] || return
    case $server_pid in
        '' | 0* | *[!0-9]*) return 1 ;;
    esac
}

is_postmaster_running() {
    stat=
    read -r stat <"/proc/$server_pid/stat" || return
    # After the name, which may hold anything: the state first, the start as the 20th.
    # shellcheck disable=SC2086 # fields, to be split
    set -- ${stat##*) }
    [ "$1" != Z ] && [ "${20}" = "$server_start" ]
}

# Sends the first signal to the recorded postmaster, then the second to its children and to the postmaster. A stopped postmaster
# neither forks nor reaps, so the list of its children is stable. Fails if the recorded postmaster is not running.
signal_server() {
    read_postmaster && is_postmaster_running && kill "-$1" "$server_pid" || return
    children=
    read -r children <"/proc/$server_pid/task/$server_pid/children"
    # shellcheck disable=SC2086 # pids, to be split
    kill "-$2" $children "$server_pid"
    return 0
}

# A server goes on when its directory is renamed, removed or covered by another file system, and is no longer found by the name.
# This shell then works in that directory as well, until nobody else does: so sessions are found that outlive their postmaster.
# One that lets nobody in is known by its postmaster alone.
follow_server() {
    find_server
    if [ -n "$server" ]; then
        [ "/proc/$server/cwd" -ef . ] || cd "/proc/$server/cwd" || :
    elif [ ! . -ef / ]; then
        find_processes
        [ -n "$displaced$unknown" ] || cd /
    fi
}

works_there() {
    [ "$1/cwd" -ef "$data" ] \
        || { [ -n "$is_following" ] && [ "$1/cwd" -ef . ]; } \
        || { [ -n "$server" ] && [ "$1/cwd" -ef "/proc/$server/cwd" ]; }
}

# found: every PostgreSQL process of the data directory. A zombie has no working directory any more. unknown: set when the
# look may have missed one, as when the system has no file left to open: a list without the guard itself is none. displaced: set
# when one of them works where the name does not lead.
find_processes() {
    # Anew each time: its number may belong to a stranger while the last of its sessions still has to end.
    find_server
    found='' seen='' unknown='' displaced='' is_following='' scanned=0
    [ . -ef / ] || is_following=yes
    for entry in /proc/[0-9]*; do
        [ "$entry" != "/proc/$$" ] || seen=yes
        scanned=$((scanned + 1))
        [ -z "$is_ending" ] || [ $((scanned % 200)) -ne 0 ] || beat_while_ending
        works_there "$entry" || continue
        name=
        read -r name <"$entry/comm"
        case $name in
            postgres | postmaster)
                [ -z "$is_ending" ] || kill -STOP "${entry#/proc/}"
                found="$found ${entry#/proc/}"
                [ -z "$is_following" ] || [ "$entry/cwd" -ef "$data" ] || displaced=yes
                ;;
            '') ! works_there "$entry" || unknown=yes ;;
        esac
    done
    [ -n "$seen" ] || unknown=yes
}

# Seconds, without a process in bash: nobody writes into what it reads, but for the other guard that wakes this one.
rest() {
    if [ -n "$can_wait" ]; then
        # shellcheck disable=SC3045 # this shell has read -t
        read -r -t "$1" nothing <&4
        # So it tells that the time was over, or that it was woken. Anything else would be a guard that does not rest.
        case $? in
            0 | 129 | 1[3-9]? | 2??) return 0 ;;
        esac
    fi
    sleep "$1"
}

# Shows the agent and the other guard that this guard is at work, so that neither replaces it.
beat_while_ending() {
    read_clock
    [ -z "$began" ] || beat
}

# Kills what `signal_server` cannot know: sessions that outlived their postmaster, and a server that no agent has recorded. Each
# process is stopped as soon as it is found, so that a postmaster neither forks nor starts crash recovery. Returns when all have exited.
# shellcheck disable=SC2086 # pids, to be split
end_postgres() {
    is_ending=yes passes=0 ending_for=$order
    while :; do
        find_processes
        [ -n "$found$unknown" ] || break
        [ -z "$found" ] || kill -KILL $found
        passes=$((passes + 1))
        beat_while_ending
        [ -z "$found" ] || [ $passes -gt 1 ] || log "ending$found"
        # The second pass follows at once. It finds the processes that were forked during the first.
        [ $passes -lt 2 ] || await_exit
        # The agent gives a new order only when no process can write, or when the lease is valid again. The next server is not ours to kill.
        [ ! -d "$lease" ] || read_order
        [ "$order" = "$ending_for" ] || is_passed || break
    done
    is_ending=
}

# Waits for up to half a second until the processes that were found have exited. They need CPU time for that, and a guard with a
# real-time priority would leave them none if it kept scanning.
await_exit() {
    [ -z "$is_bash_all" ] || wait_alone
    rest 0.01
    polls=50
    for process in $found; do
        while [ -e "/proc/$process/cwd" ]; do
            polls=$((polls - 1))
            [ $polls -gt 0 ] || return
            rest 0.01
        done
    done
}

# Measures the delay that a fence would have now: how late this round began, plus the time to send the null signal to every process
# of the real server.
measure_delay() {
    case $value in
        [1-9]*) [ -n "$other" ] && [ -n "$next_round" ] && [ -n "$is_heard" ] || return ;;
        *) return ;;
    esac
    [ "$now" -ge "$next_measurement" ] && [ $((value - now)) -gt $measurement_distance ] || return
    [ "$next_round" -le "$now" ] || next_round=$now
    next_measurement=$((now + measurement_interval))
    signal_server 0 0 || return
    read_clock
    [ -z "$now" ] || echo "$$ $now $((now - next_round))" 1<>"$lease/guard.$seat.delay"
}

# From here on programs are run.

stands() {
    [ -d "$data/$1" ] && [ ! -L "$data/$1" ]
}

put_directory() {
    stands "$1" && return
    # Nothing stands between the two: a start in that moment would find no fence at all.
    [ ! -e "$data/$1" ] && [ ! -L "$data/$1" ] || rm -f "$data/$1"
    mkdir "$data/$1"
}

# recovery.signal first: while standby.signal is missing it turns every start into an error. What has no PG_VERSION yet is
# no data directory that could be started, and may be somebody's empty target of a clone.
raise_fence() {
    [ -e "$data/PG_VERSION" ] || return 0
    put_directory recovery.signal
    put_directory standby.signal
    if [ -e "$data/promote" ] || [ -L "$data/promote" ]; then
        rm -rf "$data/promote"
    fi
    stands recovery.signal && stands standby.signal && [ ! -e "$data/promote" ]
}

# Files are written over, not truncated: who reads in between finds what was there before. The first line counts.
write_pid() {
    echo "$$ 0 0" 1<>"$lease/guard.$seat.delay"
    echo "$$" 1<>"$lease/guard.$seat.pid"
}

beat() {
    is_heard=''
    [ -z "$is_mute" ] || return
    echo "$$ ${now:-0}" 1<>"$lease/guard.$seat.alive" && is_heard=yes
    [ -s "$lease/guard.$seat.pid" ] || write_pid
}

# last_pid, last_round: the last round in a seat; a round in the time to come is one of another boot, unless it was made since
# this one has read the clock.
read_round() {
    last_pid='' last_round=0
    read -r last_pid last_round <"$lease/guard.$1.alive" || last_round=0
    case $last_round in
        '' | 0* | *[!0-9]* | ????????????????*) last_round=0 ;;
    esac
    [ "$last_round" -le $((now + longest_silence)) ] || last_round=0
}

# Another guard has been put into this seat, and has made a round a moment ago. Until that one has, this one goes on, without
# a sign of life of its own that would cover the other's.
is_replaced() {
    is_mute='' holder=
    [ -n "$now" ] || return
    read -r holder <"$lease/guard.$seat.pid" || return
    [ "$holder" != "$$" ] || return
    kill -0 "$holder" || return
    is_mute=yes
    read_round "$seat"
    [ "$last_pid" = "$holder" ] && [ $((now - last_round)) -le $fresh ]
}

is_runnable() {
    stat=
    read -r stat <"/proc/$1/stat" || return
    case ${stat##*) } in
        R*) return 0 ;;
        *) return 1 ;;
    esac
}

# What has been acted upon is passed on: a server that was started since, behind the fence, is left alone. The agent may
# have started one as well: the later of the two keeps the seat. A guard that nobody hears starts none: it would be one more that
# nobody hears.
watch_other() {
    [ -n "$now" ] && [ -n "$is_heard" ] || return
    read_round "$other"
    [ "$last_round" -gt "$waiting_since" ] || last_round=$waiting_since
    [ $((now - last_round)) -le $fresh ] || [ ! -p "$lease/guard.$other.wake" ] || echo 1<>"$lease/guard.$other.wake"
    [ $((now - last_round)) -gt $longest_silence ] && has_time || return
    [ $((now - last_round)) -gt $longest_starvation ] || ! is_runnable "$last_pid" || return
    need_processes
    waiting_since=$now
    log "guard $other has stopped reporting heartbeats: restarting it"
    setsid sh "$self" "$data" "$lease" "$other" "$boot_id_file" "$fired" </dev/null 2>&3 4<&- 5<&- &
}

watch() {
    if [ -n "$other" ]; then
        watch_other
    elif [ -n "$now" ] && [ $((now - waiting_since)) -gt $longest_trial ]; then
        leave
    fi
}

# Once for each deadline: afterwards PostgreSQL may be started again, behind the fence. A fence that could not be raised is
# tried again in every round, until the agent writes something else.
fire() {
    if [ "$order" != "$fired" ]; then
        # The log may be on a disk that hangs, so the signals come first.
        if signal_server STOP KILL; then is_signalled=yes; else is_signalled=; fi
        log "deadline passed: $order"
        read_clock
        [ -z "$is_signalled" ] || log "sent SIGKILL to postmaster $server_pid and its children"
        end_postgres
        # A new order that has not passed ends this fence; the agent restores the standing fence before it starts a server.
        [ "$order" = "$ending_for" ] || is_passed || return
        fired=$order
        is_fence_due=yes
        log "all PostgreSQL processes of $data have exited"
    fi
    [ -z "$is_fence_due" ] || need_processes
    if [ -n "$is_fence_due" ] && raise_fence; then
        is_fence_due=
        log "the standing fence is in place in $data"
    fi
}

round() {
    read_clock
    : "${waiting_since:=$now}"
    if is_replaced; then
        log "replaced by $holder"
        leave
    fi
    follow_server
    if [ ! -d "$lease" ]; then
        order="vanished"
        fire
        log "lease directory $lease no longer exists"
        leave
    fi
    read_order
    if is_passed; then
        fire
        beat
    else
        fired='' is_fence_due=''
        [ "$value" != stop ] || leave
        beat
        measure_delay
    fi
    watch
}

# Waits for up to 1 s instead of 0.2 s, and fails if that is not allowed. The read blocks only while the agent keeps the pipe
# open. The agent closes it before it writes an instruction, and the kernel closes it when the agent exits, so no wake-up can
# be lost. The heartbeat is postdated by the additional 0.8 s, so that the agent and the other guard need no other limits.
# shellcheck disable=SC3045 # this shell has read -t
sleep_unarmed() {
    [ "$order" = "$boot_id none " ] && [ -n "$is_quick" ] && [ -n "$is_heard" ] && [ -n "$now" ] || return
    [ -p /proc/self/fd/5 ] && ! read -r -t 0 nothing <&5 || return
    echo "$$ $((now + 80))" 1<>"$lease/guard.$seat.alive" || return
    next_round=''
    read -r -t 1 nothing <&5
    return 0
}

# Opens the pipe for reading only. That would block without a writer, so the guard is the writer for a moment.
open_sleep_pipe() {
    pipe=$lease/guard.$seat.sleep
    [ -p "$pipe" ] || mkfifo -m 600 "$pipe" || return
    command exec 6<>"$pipe" && command exec 5<"$pipe"
    exec 6<&-
}

# A round comes when the deadline is due, not up to 0.2 s later. Failing, this makes the guard busy, and never late.
pause() {
    left='' next_round=${now:+$((now + 20))}
    case $value in
        [1-9]*) [ -z "$now" ] || [ "$order" = "$fired" ] || left=$((value - now)) ;;
    esac
    case $left in
        [1-9]) rest "0.0$left" ;;
        1[0-9]) rest "0.$left" ;;
        *) rest 0.2 ;;
    esac
}

# Reads the clock, and succeeds if the instruction is that of the last round and this guard has not been replaced.
is_unchanged() {
    read_clock
    [ -n "$now" ] && [ -f "$lease/deadline" ] && read -r line <"$lease/deadline" && [ "$line " = "$order" ] \
        && read -r line <"$lease/guard.$seat.pid" && [ "$line" = "$$" ]
}

# Replaces up to four rounds after each new deadline by checks that cost much less. They are as frequent as rounds, and a round
# follows at once if anything is unexpected. A new deadline shows that the agent is working, and the agent watches the server and
# the other guard itself.
coast() {
    [ -n "$can_wait" ] && [ -n "$is_heard" ] && [ -z "$fired" ] && [ "$order" != "$coasted" ] || return
    previous=$coasted coasted=$order
    [ -n "$previous" ] || return
    case $value in
        [!1-9]*) return ;;
    esac
    for nothing in 1 2 3 4; do
        [ -z "$server_pid" ] || [ "/proc/$server_pid/cwd" -ef "$data" ] || return
        is_unchanged && [ $((value - now)) -gt 100 ] && echo "$$ $now" 1<>"$lease/guard.$seat.alive" || return
        next_round=$((now + 20))
        rest 0.2
    done
}

# Where sh is bash, it goes on as it is, and waits without a process as well. Before 5.2 an alarm that comes too early is lost, and the wait
# has no end: so the pipe keeps its name, and the other guard writes into it when this one is silent. It is made once.
wait_alone() {
    [ -z "$can_wait" ] && [ -n "$quick_shell" ] || return
    quick_shell=''
    wake=$lease/guard.$seat.wake
    [ -p "$wake" ] || mkfifo -m 600 "$wake" || return
    exec 4<>"$wake"
    can_wait=yes
}

# Nothing is due that needs a process: on in the quick shell, if it works. What that reads from when it rests is a pipe without
# a name, with both ends in its own hands. One attempt.
calm_down() {
    [ -z "$is_quick$fired" ] && [ -x "$quick_shell" ] && [ -r "$self" ] && [ -n "$now" ] || return
    [ -z "$other" ] || [ $((now - last_round)) -le $longest_silence ] || return
    shell=$quick_shell quick_shell=''
    nobody=$lease/guard.$seat.nobody
    rm -f "$nobody"
    mkfifo -m 600 "$nobody" || return
    # Before 5.2 an alarm ends the wait, and is lost when it comes too early.
    # shellcheck disable=SC2016 # expanded by that shell
    "$shell" -c '[ "${BASH_VERSINFO[0]}${BASH_VERSINFO[1]}" -ge 52 ] || exit
        read -r -t 0.001 nothing; [ $? -gt 128 ]' <>"$nobody" || return
    exec 4<>"$nobody"
    rm -f "$nobody"
    [ -z "$other" ] || open_sleep_pipe
    exec "$shell" "$self" "$data" "$lease" "$seat" "$boot_id_file" "$fired" "$waiting_since" 2>&3
}

# The first sign of life comes after the first round: who waits for it knows that what was found has been acted upon.
began=$fired
read_boot_id
is_fence_due=$fired
# One that has only executed itself takes no seat: another may have been put there meanwhile.
[ -n "$waiting_since" ] || write_pid
while :; do
    round
    began=yes
    if [ -n "$is_bash_all" ]; then wait_alone; else calm_down; fi
    if sleep_unarmed; then
        for nothing in 1 2 3; do
            is_unchanged || break
            sleep_unarmed || break
        done
    else
        pause
        coast
    fi
done
