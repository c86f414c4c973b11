# Sourced (bash) by what keeps an agent running: when it is started again, how soon, and how long a shutdown of PostgreSQL may take.

longest_delay=10
delay=0

# Waits for the process with this pid and returns its exit code. A trapped signal ends the wait, not the process.
await_end() {
    local code
    while :; do
        wait "$1" 2>/dev/null
        code=$?
        kill -0 "$1" 2>/dev/null || return "$code"
    done
}

# The agent's exit codes after which only a person can help: usage, configuration, not founded. Anything else may pass by itself.
is_final() {
    [[ $1 == 2 || $1 == 3 || $1 == 5 ]]
}

# Somebody has had the whole node stopped (quorate-agent stop), and nothing is to come back by itself.
is_stopped() {
    [[ $1 == 8 ]]
}

# Sets `delay`. A signal from outside, polite (0) or not, is answered at once: the lease is running. What fails by itself waits longer each time.
delay_after() {
    local code=$1 lasted=$2
    if ((code == 0 || code > 128 || lasted >= 30)); then
        delay=0
    else
        delay=$((delay == 0 ? 1 : delay * 2))
        ((delay <= longest_delay)) || delay=$longest_delay
    fi
}

# Prints a text that changes while the checkpointer of this postmaster writes pages, or wakes up in a long fsync().
checkpoint_progress() {
    local pid title='' name value state=''
    for pid in $(cat "/proc/$1/task/$1/children" 2>/dev/null); do
        read -r -d '' title 2>/dev/null <"/proc/$pid/cmdline" || continue
        [[ $title == *": checkpointer"* ]] || continue
        while read -r name value _; do
            case $name in
                State:) state=$value ;;
                voluntary_ctxt_switches:) [[ $state != D ]] || echo "$value" ;;
                wchar:) echo $((value / 8192)) ;;
            esac
        done < <(cat "/proc/$pid/status" "/proc/$pid/io" 2>/dev/null)
    done
}

# Waits until COMMAND prints no process ID of a postmaster: SECONDS COMMAND... Fails when the shutdown has made no progress for that time.
await_shutdown() {
    local limit=$1 deadline=$((SECONDS + $1)) pid seen='' progress
    shift
    while pid=$("$@"); [[ $pid ]]; do
        progress=$(checkpoint_progress "$pid") || :
        [[ $progress == "$seen" ]] || seen=$progress deadline=$((SECONDS + limit))
        ((SECONDS < deadline)) || return 1
        sleep 0.1
    done
}
