package io.quorate.chaos.day;

/**
 * The shell functions that the scripts of DBA actions use. The shell reads them first. They need the variables
 * {@code ENDPOINTS}, with the endpoints of all agents, and {@code STATE}, with the state directory of the host's agent.
 * <ul>
 * <li>{@code sql STATEMENT [DATABASE]} runs a statement as the superuser, overriding any settings for all roles.
 * {@code is CONDITION [DATABASE]} succeeds if the condition is true.
 * <li>{@code during STATEMENT} runs a session in the background. {@code idle COUNT ROLE} opens more than 80 idle
 * sessions, and {@code leave} terminates both kinds. A group of ten sessions that fails to start does not find enough
 * free connections later, so filling a server takes more sessions than it allows.
 * <li>{@code by_hand} runs pg_ctl, and {@code ctl} runs clusterctl.
 * </ul>
 */
public final class ShellFunctions {
    public static final String DEFINITIONS = """
            export PGCONNECT_TIMEOUT=5 PGAPPNAME=day
            PGOPTIONS="-c role=none -c session_preload_libraries= -c default_transaction_read_only=off"
            export PGOPTIONS="$PGOPTIONS -c statement_timeout=0 -c lock_timeout=0"
            bin=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1)
            socket() { sed -n 5p /pg/data/postmaster.pid; }
            sql() { timeout 60 psql -X -At -q -v ON_ERROR_STOP=1 -h "$(socket)" -U postgres -d "${2:-postgres}" -c "$1"; }
            is() { [ "$(sql "SELECT $1" "${2:-postgres}")" = t ]; }
            ctl() { /opt/quorate/bin/clusterctl --access "/lab/$(hostname)/state/tls/operator.pem" --endpoints "$ENDPOINTS" "$@"; }
            by_hand() { "$bin/pg_ctl" -D /pg/data -s -w -t 30 "$@"; }
            during() { setsid timeout 90 psql -X -q -h "$(socket)" -U postgres -d app -c "$1" >/dev/null 2>&1 </dev/null & }
            idle() {
                at=$(socket)
                [ "$2" != app ] || { at=$(hostname -i); export PGPASSWORD=$(cat /lab/secrets/application.password) PGOPTIONS=; }
                echo '\\sleep 80 s' >/tmp/day
                for each in 10 10 10 10 10 10 10 10 $(yes 1 | head -n "$(($1 - 80))"); do
                    while [ -e /tmp/day ]; do
                        "$bin/pgbench" -n -f /tmp/day -c "$each" -t 1 -h "$at" -U "$2" app
                        sleep 2
                    done >/dev/null 2>&1 </dev/null &
                    sleep 0.1
                done
            }
            leave() {
                rm -f /tmp/day
                pkill -x 'psql|pgbench'
                sql "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
                    WHERE application_name = 'day' AND pid <> pg_backend_pid()"
            }
            """;

    private ShellFunctions() {}
}
