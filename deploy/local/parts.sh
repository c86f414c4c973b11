# Sourced by `verify`, after lib.sh, timing.sh and style.sh: the parts of everything, and which of them have passed.

# Below `target`, as all that a build leaves: `mvn clean` begins anew.
passed_parts=$project_root/target/passed-parts.txt
outcomes=()
worst_code=0
chosen_parts=() names_of_parts=()
# Beside the one that is installed, which every change meets.
postgresql_versions=(13 16 17 18)
# A test that fails has only its own part repeated.
initials_of_slow_tests=(A B-E F-K L-Q R S-Z)
# By their paths: node-agent has tests with the same names.
on_real_nodes=$(printf ',io/quorate/deploy/cluster/%s' SettingsIT RejoinIT RollingRestartIT AdoptionIT)
# The tests that use pgBackRest or the WAL archive, in node-agent and in deploy.
backup_tests='*Backup*IT,*Restore*IT,*Archiv*IT,*Repository*IT,*Dump*IT'

run_parts() {
    local commit
    commit=$(tested_commit) || say "the working tree does not match a commit, so passed parts will not be recorded"
    only_names=yes all_parts
    require_known_parts
    [[ $commit && ! $again ]] || rm -f "$passed_parts" "$project_root"/target/endurance-*.txt
    # A record would have this run go on after the lives that the last one has convicted.
    rm -f "$project_root"/target/simulated-*.tsv
    all_parts
    tell_parts
}

# Each part is a name and arguments for Maven. Those that find most come first.
all_parts() {
    local config version left_out only=(-am -Dtest=None -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false)
    local initials slow=(-Pslow -DexcludedGroups=endurance -Dexcluded.integration-tests=endurance)

    part "every change" "${container_tests[@]}"
    part "slow tests without real nodes" "${slow[@]}" -Dfailsafe.failIfNoSpecifiedTests=false -Dit.test='*IT,!io/quorate/deploy/**/*'
    for initials in "${initials_of_slow_tests[@]}"; do
        part "slow tests on real nodes, $initials" "${slow[@]}" -pl deploy "${only[@]}" \
            -Dit.test="%regex[io/quorate/deploy/(.*/)?[$initials][^/]*IT[.]class],!PageCostIT,!*SystemdIT"
    done
    # It measures milliseconds, which a second cluster beside it would take.
    part "the cost of the page" -pl deploy "${only[@]}" -Dit.test=PageCostIT
    if ((${#container_tests[@]} > 0)); then
        part "slow tests in containers" "${container_tests[@]}" -pl chaos-tests "${only[@]}" \
            '-Dchaos.groups=chaos-smoke & slow' -DexcludedGroups=nothing
        part "Debian 13 hosts under systemd" -pl deploy "${only[@]}" -Dit.test='*SystemdIT'
    fi
    for version in "${postgresql_versions[@]}"; do
        left_out=''
        if ! pgbackrest_knows "$version"; then
            [[ ${only_names-} ]] || say "$(pgbackrest version) does not support PostgreSQL $version: skipping the backup tests for that version"
            left_out=',!*Backup*IT,!*Restore*IT,!*Repository*IT'
        fi
        part "servers of PostgreSQL $version" -pl node-agent "${only[@]}" -Dexcluded.integration-tests=slow \
            -Dit.test='io/quorate/agent/**/*IT,!SimulationIT,!SeededBugsIT'"$left_out" \
            -Dpostgres.version="$version"
        part "real nodes with PostgreSQL $version" -pl deploy "${only[@]}" -Dpostgres.version="$version" \
            -Dit.test="${on_real_nodes:1}"
    done
    backup_part
    part "the model" -pl consensus "${only[@]}" -Dit.test=ProtocolModelIT
    for config in "$project_root"/consensus/model/Large*.cfg; do
        config=${config##*/}
        part "the model with $config" -pl consensus "${only[@]}" -Dit.test='ProtocolModelIT#the_protocol*' \
            -Dmodel.config="$config" -Dmodel.minutes=120 -Dmodel.heap=4g
    done
    part "simulated lives" -Pcomputing -pl node-agent "${only[@]}" -Dit.test=SimulationRangesIT -Dsimulation.minutes=20 \
        -Dsimulation.record="$project_root/target/simulated-lives.tsv"
    part "simulated lives with eager failover" -Pcomputing -pl node-agent "${only[@]}" -Dit.test=SimulationRangesIT \
        -Dsimulation.minutes=10 -Dsimulation.eager=true -Dsimulation.record="$project_root/target/simulated-eager-lives.tsv"
    part "simulated restarts in place" -Pcomputing -pl node-agent "${only[@]}" -Dit.test=SimulationRangesIT \
        -Dsimulation.minutes=5 -Dsimulation.restarts=true -Dsimulation.record="$project_root/target/simulated-restarts.tsv"
    part "a round of endurance" -Pendurance "${only[@]}" -Dit.test='*IT' -Dendurance.rounds=1 \
        -Dendurance.record="$project_root/target/endurance-$commit.txt"
    part "a round of the benchmark" -pl deploy "${only[@]}" -Dit.test=BenchmarkIT -Dbenchmark.rounds=1 \
        -Dbenchmark.output="$project_root/target"
}

# Runs the backup tests with the versions of Debian 13, or with a later pgBackRest if one is installed.
backup_part() {
    local maven_wrapper=''
    pgbackrest_knows 18 || maven_wrapper=$project_root/deploy/local/with-new-pgbackrest
    part "backups of PostgreSQL 17 with pgBackRest 2.55" -pl deploy "${only[@]}" -Dpostgres.version=17 -Dit.test="$backup_tests"
}

# Debian 12 has 2.45. The versions are those of deploy/docs/backup-repositories.md.
pgbackrest_knows() {
    local needed
    case $1 in
        16) needed=2.46 ;;
        17) needed=2.53.1 ;;
        18) needed=2.55 ;;
        *) return 0 ;;
    esac
    printf 'pgBackRest %s\n%s\n' "$needed" "$(pgbackrest version)" | sort --check=quiet --version-sort
}

# Runs Maven with these arguments, unless it has passed with them. A part that fails keeps no other from being run.
part() {
    local name=$1 begun=$SECONDS code=0
    shift
    if [[ ${only_names-} ]]; then
        names_of_parts+=("$name")
        return
    fi
    if ! is_chosen "$name"; then
        outcomes+=("not chosen     $name")
        return
    fi
    if has_passed "$@"; then
        say "$name: skipped, because it already passed on this commit"
        outcomes+=("passed before  $name")
        return
    fi
    say "$name: mvn $* verify"
    check "$@" || code=$?
    tell_times
    if ((code > 128)); then
        say "interrupted during '$name': run the same command again to resume from that part"
        exit "$code"
    elif ((code > 0)); then
        worst_code=$code
        outcomes+=("FAILED         $name, after $((SECONDS - begun)) s")
    else
        outcomes+=("passed         $name, after $((SECONDS - begun)) s")
    fi
}

# Before any part runs: a mistyped text beside a right one would pass for a verdict on both.
require_known_parts() {
    local text name
    for text in "${chosen_parts[@]}"; do
        for name in "${names_of_parts[@]}"; do
            [[ $name != *"$text"* ]] || continue 2
        done
        printf '  %s\n' "${names_of_parts[@]}" >&2
        refuse --part "$text" "a substring of one of the part names listed above"
    done
}

is_chosen() {
    local text
    for text in "${chosen_parts[@]}"; do
        [[ $1 != *"$text"* ]] || return 0
    done
    ((${#chosen_parts[@]} == 0))
}

tell_parts() {
    printf '\nResults by part:\n'
    printf '  %s\n' "${outcomes[@]}"
    ((worst_code == 0)) || say "run the same command again to repeat the failed parts"
    return "$worst_code"
}

# Runs Maven with these arguments and those of the caller, and keeps in mind that it has passed.
check() {
    local verdict
    verdict=$(verdict_on "$@") || verdict=''
    # Where a module has nothing to test, Failsafe would judge it by what it has last been given.
    find "$project_root" -ignore_readdir_race -path '*/target/failsafe-reports/failsafe-summary.xml' -delete
    timed_maven -B -ntp "$@" "${arguments[@]}" verify || return
    style_holds || return
    if [[ $verdict && $verdict == "$(verdict_on "$@")" ]] && is_style_current; then
        mkdir -p "${passed_parts%/*}"
        printf '%s\n' "$verdict" >>"$passed_parts"
    fi
}

has_passed() {
    local verdict
    verdict=$(verdict_on "$@") && [[ -e $passed_parts ]] && grep -Fxq -e "$verdict" "$passed_parts"
}

# What a verdict is about, in a line; fails where it is about no commit.
verdict_on() {
    local commit
    commit=$(tested_commit) && printf '%s\n' "$commit, $tools: $* ${arguments[*]}"
}

# The commit that is checked out; fails if anything in the checkout differs from it, or there is none.
tested_commit() {
    local changes
    changes=$(git -C "$project_root" status --porcelain 2>/dev/null) && [[ ! $changes ]] && git -C "$project_root" rev-parse HEAD
}
