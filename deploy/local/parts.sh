# Sourced by `verify`, after lib.sh and timing.sh: the parts of everything, and which of them have passed.

# Below `target`, as all that a build leaves: `mvn clean` begins anew.
passed_parts=$project_root/target/passed-parts.txt
outcomes=()
worst_code=0
chosen_parts=() names_of_parts=()
# Beside the one that is installed, which every change meets.
postgresql_versions=(13 14 16 17 18)
has_image=''
# The quick tests run fewer seeds in the unit tests with the tag "sampled", and omit those with the tag "lengthy".
quick_tests=("quick tests" -Dincluded.integration-tests=quick -T2 -Psample)
no_unit_tests=(-Dtest=None -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false)
# Selects the tests in containers that do not run on every change.
other_container_tests=('-Dchaos.groups=slow | !chaos-smoke' -Dchaos.excluded=nothing)
# By their paths: node-agent has tests with the same names.
on_real_nodes=$(printf ',io/quorate/deploy/*/%s' SettingsIT RejoinIT RollingRestartIT AdoptionIT)

is_root() { [[ $(id -u) -eq 0 ]]; }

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

list_parts() {
    only_names=yes default_parts
    printf '%s\n' "${names_of_parts[@]}"
}

all_parts() {
    default_parts
    on_request=yes long_parts
}

# Split any of these parts that takes more than 25 minutes on two processors.
default_parts() {
    part "${quick_tests[@]}"
    parts_for_every_change
    parts_by_subject
    container_parts
    version_parts
    model_and_simulation_parts
    prepare='ensure chromium' test_part "the cost of the page" deploy PageCostIT
    test_part "a round of the benchmark" deploy BenchmarkIT -Dbenchmark.rounds=1 -Dbenchmark.output="$project_root/target"
}

# Together with the quick tests, these parts run each test that is not slow, with all its seeds. .ci/run names each of them.
parts_for_every_change() {
    local rest=-Dexcluded.integration-tests=slow,quick
    QUORATE_LOCAL_STYLE=here goals='test-compile spotless:check' part "every change: style"
    # No names are given here, because ProtocolModelIT would then check the model even if it has not changed.
    part "every change: components" -pl node-agent,client -am '-Dincluded.unit-tests=sampled|lengthy' "$rest"
    test_part "every change: real nodes" deploy 'io/quorate/deploy/**/*IT' "$rest"
    needs_root=yes prepare=prepare_image test_part "every change: containers" chaos-tests 'io/quorate/chaos/**/*IT' -Pchaos-smoke "$rest"
}

parts_by_subject() {
    local failover='FailoverIT,EagerFailoverIT,CrashRestartIT,LostWal*IT'
    part "slow tests without servers" -Pslow -DskipITs
    if is_root; then
        prepare=prepare_image slow_part failover "$failover" "${other_container_tests[@]}"
    else
        slow_part failover "$failover"
    fi
    slow_part elections ElectionIT,PausedPrimaryIT,PriorityIT,WitnessIT,DisasterIT,SyncRaceIT,PolicyIT
    prepare='ensure libfaketime' slow_part fencing FencingIT,FreezeIT,KillIT,CutIT,FalseClockIT,RenamedDirectoryIT,StoppedAgentIT,StartLockIT
    slow_part rewinds '*Rejoin*IT,DivergentWalIT,IncompleteRecordIT,LostPromotionIT,InterruptedCrashRecoveryIT'
    slow_part "reverted nodes" RevertedNodeIT
    slow_part rebuilds '*Rebuild*IT,AbandonedStandbyIT,LargeCatchUpIT,PermanentSlotsIT,LogicalReplicationIT,RefusalIT'
    slow_part membership BootstrapIT,InvitationIT,MembershipIT,AddressesIT,RecoverQuorumIT,RaftRepairIT
    slow_part maintenance InPlaceRestartIT,RollingRestartIT,SettingsIT,MaintenanceIT,PauseIT,ScheduleIT,StopNodeIT
    slow_part "disks and load" FullDiskIT,SlowDiskIT,StateFileMatrixIT,DamagedStateIT,RefusingPrimaryIT,LargeSwitchoverIT,LargeCatalogIT
    test_part "a large installation" deploy LargeInstallationIT
    slow_part adoption AdoptionIT,AdoptionCheckIT,AdoptedSettingsIT,ReleaseIT,HurriedOwnerIT,StandaloneServerIT
    needs_root=yes prepare='ensure curl repmgr' slow_part migrations MigrationIT,MigrationPageIT,RehearsalIT
    slow_part security AccessIT,SupportBundleIT,CertificateAuthorityIT,TlsChangeoverIT,AdmissionIT,EncryptionIT,LocalConnectionsIT
    prepare='ensure gcc haproxy iptables prometheus' slow_part routing BlockedPortIT,DegradedIT,HttpIT,PgBouncerIT,PgBouncerSetupIT,ConnectionStringsIT,HookIT
    needs_root=yes prepare='ensure keepalived' test_part "applications with the drivers of Debian 13" deploy ApplicationsIT
    prepare='ensure prometheus chromium' slow_part monitoring AlertsIT,PageIT,OddPageIT,ExplainIT,ClusterctlIT
    needs_root=yes prepare='ensure vde-switch vde-wirefilter' slow_part sites SitesIT
    slow_part "read replicas" ReadReplicaIT,ListenerChangesIT
    needs_root=yes slow_part "standby clusters" 'StandbyCluster*IT,SourceAccessIT,InheritedRulesIT'
    slow_part "logical consumers" SubscriberIT,SlotPlaceholdersIT
    prepare='ensure haproxy' test_part "logical consumers with PostgreSQL 17" deploy DebeziumIT -Dpostgres.version=17
    needs_root=yes prepare='ensure apt-utils createrepo-c dnf gnupg iproute2 jq rpm tini' test_part "signed packages" deploy SignedPackagesIT -Psbom
    slow_part "agent upgrades" RollingUpgradeIT
    test_part "an agent upgrade with a subscriber and PostgreSQL 17" deploy 'RollingUpgradeIT#the_subscriber*' -Dpostgres.version=17
    slow_part "major upgrades" UpgradeServerIT,UpgradeReadinessIT,StandbyUpgradeIT,LargeUpgradeIT,InitdbOptionsIT
    prepare='ensure chromium mkdocs' slow_part "the manual" ManualPagesIT,ManualSiteIT
    for_backup_subjects slow_part
    needs_root=yes test_part "Debian 13 hosts under systemd" deploy '*SystemdIT'
    needs_root=yes test_part "the Ansible role" deploy AnsibleIT
}

# Calls a function with each subject that uses pgBackRest or the WAL archive, and with its test classes.
for_backup_subjects() {
    "$1" backups '*Backup*IT,*Repository*IT,*Dump*IT'
    "$1" restores RestoreIT,RestoreTargetsIT
    "$1" "disaster recovery" RestoreWithoutPrimaryIT,RestoreUndoIT,FreshRestoreIT,ReplicationOriginsIT
    "$1" archiving '*Archiv*IT'
}

container_parts() {
    # A scenario of FullIT belongs to the first of these expressions that matches its name, or else to the last part.
    local combined=': |, and |, then ' network='cut off|hears|network|packet|connections' resources='disk|memory|processor|overloaded'
    prepare=prepare_compose container_part "slow tests in containers" ComposeIT,ContainersPageIT,RedIT
    container_part "chaos: operators and overload" DayIT,OverloadIT
    container_part "chaos: degraded hosts" DegradedHostIT
    container_part "chaos: policy changes" PolicyChangeIT
    container_part "chaos: topologies and combined faults" FullIT "-Dchaos.scenarios=$combined"
    container_part "chaos: networks" FullIT "-Dchaos.scenarios=^(?!.*($combined)).*($network)"
    container_part "chaos: resources" FullIT "-Dchaos.scenarios=^(?!.*($combined|$network)).*($resources)"
    container_part "chaos: hosts" FullIT "-Dchaos.scenarios=^(?!.*($combined|$network|$resources)).*host"
    container_part "chaos: processes" FullIT "-Dchaos.scenarios=^(?!.*($combined|$network|$resources|host))"
}

version_parts() {
    local version left_out
    for version in "${postgresql_versions[@]}"; do
        left_out=''
        if [[ ! ${only_names-} ]] && is_chosen "servers of PostgreSQL $version" && ! pgbackrest_knows "$version"; then
            say "$(pgbackrest version) does not support PostgreSQL $version: skipping the backup tests for that version"
            left_out=',!*Backup*IT,!*Restore*IT,!*Repository*IT,!InPlaceRebuildIT'
        fi
        test_part "servers of PostgreSQL $version" node-agent "io/quorate/agent/**/*IT$left_out" \
            -Dexcluded.integration-tests=slow -Dpostgres.version="$version"
        test_part "real nodes with PostgreSQL $version" deploy "${on_real_nodes:1}" -Dpostgres.version="$version"
    done
    for_backup_subjects new_pgbackrest_part
    postgresql_19_parts
}

# Only root can download PostgreSQL 19 and its pgBackRest.
postgresql_19_parts() {
    local needs_root=yes version=-Dpostgres.version=19
    local maven_wrapper=(env PGBACKREST_SET=postgresql-19 "$project_root/deploy/local/with-new-pgbackrest")
    test_part "servers of PostgreSQL 19" node-agent 'io/quorate/agent/**/*IT' -Dexcluded.integration-tests=slow "$version" -Dfence.promotions=50
    test_part "real nodes with PostgreSQL 19" deploy "${on_real_nodes:1}" "$version"
    test_part "failover, slots and backups with PostgreSQL 19" deploy FailoverIT,LogicalReplicationIT,PermanentSlotsIT,BackupIT "$version"
}

model_and_simulation_parts() {
    local ranges=(node-agent SimulationRangesIT -Pcomputing) record=-Dsimulation.record=$project_root/target/simulated
    test_part "the model: protocol" consensus ProtocolModelIT
    test_part "the model: suspicions" consensus EagerModelIT
    test_part "the model: policy changes" consensus PolicyModelIT
    test_part "the model: lost WAL" consensus LossModelIT,RevertModelIT
    test_part "the model: pause" consensus PauseModelIT
    test_part "the model: sites" consensus SitesModelIT
    part "simulation: sites" -pl node-agent -am -Pcomputing -DskipITs -Dtest=SitesSimulationTest -Dsurefire.failIfNoSpecifiedTests=false \
        -Dsites.runs=5000
    test_part "simulation: all kinds of runs" node-agent SimulationIT,PolicySimulationIT -Pcomputing
    test_part "simulation: seeded bugs" node-agent SeededBugsIT -Pcomputing
    test_part "simulation: random faults" "${ranges[@]}" -Dsimulation.minutes=20 "$record-lives.tsv"
    test_part "simulation: suspicions" "${ranges[@]}" -Dsimulation.minutes=10 -Dsimulation.eager=true "$record-eager-lives.tsv"
    test_part "simulation: restarts in place" "${ranges[@]}" -Dsimulation.minutes=5 -Dsimulation.restarts=true "$record-restarts.tsv"
}

long_parts() {
    local config class
    for config in "$project_root"/consensus/model/Large*.cfg; do
        config=${config##*/}
        test_part "large model $config" consensus 'ProtocolModelIT#the_protocol*' -Dmodel.config="$config" -Dmodel.minutes=120 -Dmodel.heap=4g
    done
    part "endurance on real nodes" -Pendurance -pl deploy -am -Dendurance.record="$project_root/target/endurance-$commit.txt"
    container_part "endurance with random faults" SoakIT
    needs_root=yes prepare='ensure vde-switch vde-wirefilter' test_part "endurance with long round trips" deploy 'SitesIT#long_round*' \
        -Dsites.seconds=1200
    test_part "endurance with a random operator" deploy RandomOperatorIT -Doperator.minutes=60
    for class in LargeRejoinIT LargeCatchUpIT LargeRebuildIT LargeUpgradeIT; do
        test_part "10 GB trial $class" deploy "$class" -Dlarge.megabytes=10240
    done
    test_part "throughput overhead" deploy OverheadIT -Doverhead.output="$project_root/target/overhead.txt"
    # As in bench, tini reaps a killed postmaster, which Patroni would otherwise consider to be running.
    local maven_wrapper=(tini -s --)
    needs_root=yes prepare='ensure gcc iptables tini' test_part "comparison with Patroni" deploy PatroniComparisonIT -Dbenchmark.rounds=1 \
        -Dbenchmark.output="$project_root/target"
}

# Runs integration tests of a module and of the modules that it depends on. Arguments: NAME MODULE CLASSES [MAVEN ARGUMENT]...
test_part() { part "$1" -pl "$2" -am "${no_unit_tests[@]}" -Dit.test="$3" "${@:4}"; }

# Runs the slow tests of the given classes, in all modules. Arguments: SUBJECT CLASSES [MAVEN ARGUMENT]...
slow_part() { part "slow tests of $1" -Pslow "${no_unit_tests[@]}" -Dit.test="$2" "${@:3}"; }

# Arguments: NAME CLASSES [MAVEN ARGUMENT]...
container_part() { needs_root=yes prepare=${prepare:-prepare_image} test_part "$1" chaos-tests "${@:2}" "${other_container_tests[@]}"; }

# Runs tests with the versions of Debian 13, or with a later pgBackRest if one is installed. Arguments: SUBJECT CLASSES
new_pgbackrest_part() {
    local maven_wrapper=()
    [[ ${only_names-} ]] || pgbackrest_knows 18 || maven_wrapper=("$project_root/deploy/local/with-new-pgbackrest")
    test_part "$1 of PostgreSQL 17 with pgBackRest 2.55" deploy "$2" -Dpostgres.version=17
}

prepare_image() {
    [[ ! $has_image ]] || return 0
    start_engine && attend "$project_root/deploy/image/build" >/dev/null && has_image=yes
}

prepare_compose() { ensure docker-compose && prepare_image; }

# Debian 12 has 2.45. The versions are those of deploy/docs/backup/backup-repositories.md.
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
# The caller can set these variables: prepare (a command that installs what the part needs), goals, needs_root and on_request.
part() {
    local name=$1 begun=$SECONDS code=0
    shift
    if [[ ${only_names-} ]]; then
        names_of_parts+=("$name")
        return
    fi
    if ! is_chosen "$name"; then
        ((${#chosen_parts[@]} > 0)) || outcomes+=("on request     $name")
        return
    fi
    if [[ ${needs_root-} ]] && ! is_root; then
        outcomes+=("needs root     $name")
        return
    fi
    if has_passed "$@"; then
        say "$name: skipped, because it already passed on this commit"
        outcomes+=("passed before  $name")
        return
    fi
    ${prepare:-true} && check "$name" "$@" || code=$?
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
    ((${#chosen_parts[@]} == 0)) && [[ ! ${on_request-} ]]
}

tell_parts() {
    printf '\nResults by part:\n'
    printf '  %s\n' "${outcomes[@]}"
    ((worst_code == 0)) || say "run the same command again to repeat the failed parts"
    return "$worst_code"
}

# Runs Maven with these arguments and those of the user, and records a success. Arguments: NAME [MAVEN ARGUMENT]...
check() {
    local name=$1 verdict targets
    shift
    read -ra targets <<<"${goals:-verify}"
    verdict=$(verdict_on "$@") || verdict=''
    # Where a module has nothing to test, Failsafe would judge it by what it has last been given.
    find "$project_root" -ignore_readdir_race -path '*/target/failsafe-reports/failsafe-summary.xml' -delete
    logged_maven "$name" -B -ntp "$@" "${arguments[@]}" "${targets[@]}" || return
    if [[ $verdict && $verdict == "$(verdict_on "$@")" ]]; then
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
    commit=$(tested_commit) && printf '%s\n' "$commit, $tools: $* ${arguments[*]} ${goals:-verify}"
}

# The commit that is checked out; fails if anything in the checkout differs from it, or there is none.
tested_commit() {
    local changes
    changes=$(git -C "$project_root" status --porcelain 2>/dev/null) && [[ ! $changes ]] && git -C "$project_root" rev-parse HEAD
}
