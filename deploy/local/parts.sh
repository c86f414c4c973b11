# Sourced by `verify`, after lib.sh and timing.sh. Defines the parts of the release tier, which select tests by their JUnit tags.

# Each entry is a subject tag and its description. Split a subject that takes more than 40 minutes on two processors.
subjects=(
    'failover:failover and elections'
    'fencing:fencing'
    'rejoin:rejoins, rewinds and rebuilds'
    'damage:damaged and reverted nodes'
    'degradation:degradation, disks and load'
    'membership:membership'
    'maintenance:maintenance'
    'adoption:adoption and migrations'
    'security:security'
    'routing:routing and applications'
    'monitoring:monitoring'
    'sites:sites, read replicas and standby clusters'
    'slots:slots and logical consumers'
    'backup:backups and archiving'
    'restore:restores and disaster recovery'
    'upgrade:agent upgrades and major upgrades'
    'systemd:Debian 13 hosts under systemd'
    'emulation:virtual machines with cgroup v2'
    'installation:installation, signed packages, the Ansible role and the manual'
)
chaos_subjects=(failover fencing damage degradation maintenance installation)
# The manual installs this version.
main_version=17

# The profile "sample" runs fewer seeds in the unit tests with the tag "sampled", and omits those with the tag "lengthy".
quick_tests=("quick tests" -Dincluded.integration-tests=quick -T2 -Psample)
no_unit_tests=(-Dtest=None -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false)
only_servers=(-pl node-agent -am "${no_unit_tests[@]}" '-Dit.test=io/quorate/agent/**/*IT')
only_real_nodes=(-pl deploy -am "${no_unit_tests[@]}" '-Dit.test=io/quorate/deploy/**/*IT')
only_containers=(-pl chaos-tests -am "${no_unit_tests[@]}" '-Dit.test=io/quorate/chaos/**/*IT')
has_image=''

is_root() { [[ $(id -u) -eq 0 ]]; }

release_parts() {
    local subject
    builds=yes part "${quick_tests[@]}"
    parts_for_every_change
    for subject in "${subjects[@]}"; do
        subject_part "${subject%%:*}" "${subject#*:}"
    done
    for subject in "${chaos_subjects[@]}"; do
        container_part "chaos: $subject" "$subject & (slow | !chaos-smoke)"
    done
    version_parts
    part "slow tests without servers" -Pslow,computing -DskipITs '-Dgroups=slow | sampled' -Dsites.runs=500
    simulation_part "simulation: all kinds of runs and seeded bugs" simulation -Dsimulation.minutes=3
    tagged_part "the model" consensus model
}

# Together with the quick tests, these parts run each test that is not slow. .ci/run names each of them.
parts_for_every_change() {
    local rest=-Dexcluded.integration-tests=slow,quick
    QUORATE_LOCAL_STYLE=here builds=yes goals='test-compile spotless:check' part "every change: style" -T2
    # With -Dit.test, the model would be checked even if it has not changed.
    # The alphabetical order starts NodeRulesExhaustiveTest early, which would otherwise run alone for minutes at the end.
    part "every change: components" -pl node-agent,client -am -T2 -Psample -Dincluded.unit-tests=lengthy -Dexcluded.unit-tests=slow \
        -Dsurefire.runOrder=alphabetical "$rest"
    part "every change: real nodes" "${only_real_nodes[@]}" "$rest"
    prepare=prepare_image part "every change: containers" "${only_containers[@]}" -Pchaos-smoke "$rest"
}

# Arguments: TAG DESCRIPTION
subject_part() {
    local profiles=()
    # A signed release includes the list of its libraries.
    [[ $1 != installation ]] || profiles=(-Psbom)
    postgres=$main_version tagged_part "slow tests of $2" deploy "$1 & slow & !extended" "${profiles[@]}"
}

# The tag "versions" marks the tests of file formats, fences, rewinds and slots, and the basic operations on real nodes.
version_parts() {
    local postgres tags
    for postgres in 13 14 16 17 18 19; do
        case $postgres in
            "$main_version") tags='!slow' ;;
            13 | 19) tags='versions | !slow' ;;
            # This is the last version in which the agent copies logical slots itself.
            16) tags='versions | slots' ;;
            *) tags=versions ;;
        esac
        part "servers of PostgreSQL $postgres" "${only_servers[@]}" -Dgroups="$tags"
    done
    for postgres in 13 "$main_version" 19; do
        part "real nodes with PostgreSQL $postgres" "${only_real_nodes[@]}" '-Dgroups=versions & !slow'
    done
}

# These parts are not in the release tier, and run only if --part selects them.
long_parts() {
    local config postgres=$main_version
    tagged_part "extended tests" deploy extended
    tagged_part "endurance with a random operator" deploy operator -Doperator.minutes=60 -Doperator.rounds=38
    tagged_part "endurance with long round trips" deploy round-trips -Dsites.seconds=1200
    tagged_part "10 GB trials" deploy large -Dlarge.megabytes=10240
    part "endurance on real nodes" -Pendurance -pl deploy -am -Dendurance.record="$project_root/target/endurance-$commit.txt"
    postgres=''
    container_part "endurance with random faults" chaos-soak
    simulation_part "simulation: random faults" ranges -Dsimulation.minutes=20
    simulation_part "simulation: suspicions" ranges -Dsimulation.minutes=10 -Dsimulation.eager=true
    simulation_part "simulation: restarts in place" ranges -Dsimulation.minutes=5 -Dsimulation.restarts=true
    for config in "$project_root"/consensus/model/Large*.cfg; do
        part "large model ${config##*/}" -pl consensus -am "${no_unit_tests[@]}" '-Dit.test=ProtocolModelIT#the_protocol*' \
            -Dmodel.config="${config##*/}" -Dmodel.minutes=120 -Dmodel.heap=4g
    done
    # As in bench, tini reaps a killed postmaster, which Patroni would otherwise consider to be running.
    local maven_wrapper=(tini -s --)
    tagged_part "a round of the benchmarks: the cost of the page, throughput overhead and comparison with Patroni" deploy benchmark \
        -Dbenchmark.rounds=1 -Dbenchmark.output="$project_root/target" -Doverhead.output="$project_root/target/overhead.txt"
}

# Runs integration tests of a module and of the modules that it depends on. Arguments: NAME MODULE TAG_EXPRESSION [MAVEN ARGUMENT]...
tagged_part() {
    prepare=${prepare:-"install_tools ${3%% *}"} part "$1" -pl "$2" -am "${no_unit_tests[@]}" -Pslow -Dgroups="$3" "${@:4}"
}

# Arguments: NAME TAG [MAVEN ARGUMENT]...
simulation_part() {
    prepare=forget_seeds tagged_part "$1" node-agent "$2" -Pcomputing -Dsimulation.record="$project_root/target/simulated.tsv" "${@:3}"
}

# With the record of an earlier run, the simulation would continue after the seeds that failed.
forget_seeds() { rm -f "$project_root/target/simulated.tsv"; }

# Arguments: NAME TAG_EXPRESSION
container_part() { prepare=prepare_compose part "$1" "${only_containers[@]}" -Dchaos.groups="$2" -Dchaos.excluded=nothing; }

# Installs the tools that the test classes with this tag name in @Requires.
install_tools() {
    local declared
    mapfile -t declared < <(grep -rlZF "@Tag(\"$1\")" "$project_root"/*/src/test/java |
        xargs -0r grep -hzoE '@Requires\([^)]*' | grep -aoE '"[a-z0-9-]+"' | tr -d '"' | sort -u)
    (ensure "${declared[@]}")
}

prepare_image() {
    [[ ! $has_image ]] || return 0
    is_root || { say "the tests in containers need root" && return 1; }
    start_engine && attend "$project_root/deploy/image/build" >/dev/null && has_image=yes
}

prepare_compose() { (ensure docker-compose) && prepare_image; }

# Sets maven_wrapper if the installed pgBackRest is too old for this version. See deploy/docs/backup/backup-repositories.md.
select_pgbackrest() {
    local needed set=pgbackrest
    case $1 in
        16) needed=2.46 ;;
        17) needed=2.53.1 ;;
        18) needed=2.55 ;;
        19) needed=2.60 set=postgresql-19 ;;
        *) return 0 ;;
    esac
    printf 'pgBackRest %s\n%s\n' "$needed" "$(pgbackrest version)" | sort --check=quiet --version-sort ||
        maven_wrapper=(env "PGBACKREST_SET=$set" "$project_root/deploy/local/with-new-pgbackrest")
}
