# shellcheck shell=bash disable=SC2154 # The variables of the cluster are set by cluster.sh.
# Sourced by `up`, after processes.sh. Runs PgBouncer and its controller in front of the local cluster. Their processes are marked like
# those of a node named pgbouncer, so `down` finds them in the same way.

start_pgbouncer() {
    local home access environment report command
    home=$(node_directory pgbouncer)
    kill_all pgbouncer
    check_port "$port_base" PgBouncer || die "stop the process that uses this port"
    own_directory "$home" "$([[ $EUID -ne 0 ]] || echo yes)"
    find_access
    environment=(env "$(mark pgbouncer)" "PATH=$dir/dist/bin:$PATH" "JAVA_HOME=$java_home" "CLUSTERCTL_JAVA_OPTS=-Xmx48m -XX:TieredStopAtLevel=1")
    report=$(
        has_own_password || PGPASSWORD=$(application_password)
        export PGPASSWORD
        as_owner "${environment[@]}" clusterctl --access="$access" --endpoints="$(endpoints)" pgbouncer setup --user="$application" \
            --directory="$home" --port="$port_base" 9>&-
    ) || die "could not set up PgBouncer: see the message above"
    # The indented lines of the report are the commands to run.
    while read -r command; do
        as_owner "${environment[@]}" setsid --fork sh -c "exec $command >>$home/log 2>&1" </dev/null >/dev/null 2>&1 9>&-
    done < <(grep '^  ' <<<"$report")
}
