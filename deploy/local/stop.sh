# Sourced by `down`, after processes.sh: stops a cluster so that every node holds everything, and removes it.

# How long an agent may take to exit, and how long the shutdown of PostgreSQL may make no progress.
agent_seconds=15
postgres_seconds=60
discard_seconds=10

# Agents first, all at the same time: with one of them alive the end of the primary would be a failure, and answered. Then the primary,
# whose orderly end waits until its standbys have received all of its WAL; the standbys after it.
stop_cluster() {
    local node primaries=() standbys=()
    # The cluster itself is stopped whatever becomes of this.
    remove_recording || true
    stop_pgbouncer
    stop_agents
    for node in $(node_names); do
        [[ $(server_pid "$node") ]] || continue
        if is_primary "$node"; then
            primaries+=("$node")
        else
            standbys+=("$node")
        fi
    done
    for node in "${primaries[@]}" "${standbys[@]}"; do
        stop_postgres "$node"
    done
    for node in $(node_names); do
        stop_guard "$node"
        kill_all "$node"
        remove_control_group "$node"
    done
    say "stopped the cluster in $dir"
}

# What is about to be removed need not be whole. PostgreSQL still ends by itself: a server that is killed leaves its shared memory behind.
discard_cluster() {
    local node pids servers=()
    remove_recording || true
    stop_pgbouncer
    for node in $(node_names); do
        mapfile -t pids < <(agent_and_supervisor "$node")
        signal KILL "${pids[@]}"
        mapfile -t pids < <(postgres_pids "$node")
        signal CONT "${pids[@]}"
        mapfile -t -O "${#servers[@]}" servers < <(server_pid "$node")
    done
    signal QUIT "${servers[@]}"
    for node in $(node_names); do
        wait_until_none "$discard_seconds" server_pid "$node" || true
        kill_all "$node"
        remove_control_group "$node"
        release_segment "$node"
    done
    say "terminated the cluster in $dir"
}

stop_pgbouncer() { [[ ! -d $dir/pgbouncer ]] || kill_all pgbouncer; }

# What is frozen could not end.
stop_agents() {
    local node pids
    for node in $(node_names); do
        mapfile -t pids < <(supervisor_pid "$node"; agent_pid "$node")
        signal TERM "${pids[@]}"
        mapfile -t pids < <(node_pids "$node")
        signal CONT "${pids[@]}"
    done
    for node in $(node_names); do
        wait_until_none "$agent_seconds" agent_and_supervisor "$node" || {
            say "the agent of $node did not exit within $agent_seconds s: killing it"
            mapfile -t pids < <(agent_and_supervisor "$node")
            signal KILL "${pids[@]}"
        }
    done
}

agent_and_supervisor() {
    supervisor_pid "$1"
    agent_pid "$1"
}

is_primary() {
    as_owner env LC_ALL=C "$binaries/pg_controldata" "$(data_directory "$1")" 2>/dev/null | grep 'cluster state: *in production' >/dev/null
}

# SIGINT to the postmaster is the fast shutdown: sessions end, everything is written (manual, "Shutting Down the Server").
stop_postgres() {
    say "stopping PostgreSQL on $1"
    signal INT "$(server_pid "$1")"
    await_shutdown "$postgres_seconds" server_pid "$1" ||
        say "PostgreSQL shutdown on $1 made no progress for $postgres_seconds s: killing the server, which will run crash recovery at its next start"
}

# The guards leave when they are told so; nothing is left for them to end. The order must not outlive them: the next ones would leave too.
stop_guard() {
    [[ $(guard_pids "$1") ]] || return 0
    write_deadline "$1" stop
    wait_until_none 2 guard_pids "$1" || true
    write_deadline "$1" none
}

write_deadline() {
    printf '%s %s\n' "$(cat /proc/sys/kernel/random/boot_id)" "$2" | write_as_owner "$(node_directory "$1")/lease/deadline"
}

# A data directory that was adopted keeps the fence: it would come up read-only for ever, and what takes the fence off is about to go.
check_released() {
    if [[ -n $adopted && -d $adopted/standby.signal ]]; then
        die "$adopted was adopted and cannot be started without Quorate yet. Run deploy/local/down, then run as user '$owner':
    env -i PATH=/usr/bin:/bin JAVA_HOME=$java_home $dir/dist/bin/quorate-agent detach-data --config $dir/n1/quorate-agent.yaml
Then run deploy/local/down --purge again. Alternatively, remove $adopted/standby.signal and recovery.signal manually."
    fi
}

# Only what `up` makes, by name: what else has come to lie there stays, and is told.
purge() {
    local node
    for node in $(node_names); do
        rm -rf "$(node_directory "$node")"
    done
    rm -rf "$dir"/dist-* "$dir/unpacking" "$dir/secrets" "$dir/pgbouncer"
    rm -f "$dir/dist" "$dir/supervise" "$dir/supervise.new" "$dir/founding" "$dir/lock" "$dir/$cluster_file.new" "$dir/$cluster_file"
    forget_directory
    if rmdir "$dir" 2>/dev/null; then
        say "removed $dir"
    else
        say "removed the cluster; $dir still contains: $(ls -A "$dir" | paste -sd ' ')"
    fi
}
