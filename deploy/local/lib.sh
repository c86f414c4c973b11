# Sourced by the scripts of this folder (bash). Finds the tools that they need, and installs on Debian and Ubuntu what is missing.

oldest_java=25
oldest_maven=3.10
oldest_node=26
oldest_postgresql=13
new_cluster_settings=/etc/postgresql-common/createcluster.conf
service_policy=/usr/sbin/policy-rc.d
unset CDPATH
project_root=$(cd "${BASH_SOURCE[0]%/*}/../.." && pwd)

say() { printf '%s: %s\n' "${0##*/}" "$*" >&2; }

die() {
    say "$*"
    exit 1
}

# Refuses what a person typed: NAME VALUE ALLOWED.
refuse() {
    say "invalid value \"$2\" for $1: expected $3"
    exit 2
}

# The comment at a script's head is its help.
print_help() {
    sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"
    exit 0
}

have() { command -v "$1" >/dev/null 2>&1; }

progress_seconds=10

# Runs a command in a subshell, and reports at regular intervals that it is still running. Arguments: ACTIVITY COMMAND...
with_progress() {
    local activity=$1 begun=$SECONDS
    shift
    # Nothing is written to the pipe. It closes when the subshell exits, which ends the loop at once.
    { ("$@" >&3 3>&-; exit) | while read -r -t "$progress_seconds" || (($? > 128)); do
        say "still $activity ($((SECONDS - begun)) s)"
    done; } 3>&1
    return "${PIPESTATUS[0]}"
}

# Runs a command without input, and writes all its output to a file. Arguments: FILE COMMAND...
logged_to() { "${@:2}" >"$1" 2>&1 </dev/null; }

# The feature version of the JDK in this folder; nothing if there is none. From the file that every JDK carries, where it can be read:
# starting a JVM only to ask takes longer than all the rest.
jdk_version() {
    if [[ ! -x $1/bin/java || ! -x $1/bin/javac ]]; then
        return
    fi
    if [[ -r $1/release ]]; then
        sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$1/release"
    else
        "$1/bin/java" -version 2>&1 | sed -n 's/^[a-z]* version "\([0-9]*\).*/\1/p' | head -n 1
    fi
}

is_usable_jdk() {
    local version
    version=$(jdk_version "$1")
    [[ -n $version && $version -ge $oldest_java ]]
}

# Prints the home of a JDK that is new enough: JAVA_HOME, else that on PATH, else one of those that are installed.
find_jdk() {
    local home
    if [[ -n ${JAVA_HOME:-} ]]; then
        is_usable_jdk "$JAVA_HOME" ||
            die "invalid value \"$JAVA_HOME\" for JAVA_HOME: expected the home directory of a JDK $oldest_java or later. Correct or unset the variable."
        printf '%s\n' "$JAVA_HOME"
        return
    fi
    for home in "$(dirname "$(dirname "$(readlink -f "$(command -v javac || echo /none/bin/javac)")")")" /usr/lib/jvm/* "$(fetched_jdk)/lib/jvm"; do
        if is_usable_jdk "$home"; then
            printf '%s\n' "$home"
            return
        fi
    done
    return 1
}

# Where fetch-postgresql puts this version: where everybody may run what root has fetched.
fetched_postgresql() { printf '%s\n' "$(cache_directory)/postgresql/$1"; }

cache_directory() {
    if [[ $(id -u) -eq 0 ]]; then
        printf '%s\n' /var/cache/quorate
    else
        printf '%s\n' "${XDG_CACHE_HOME:-$HOME/.cache}/quorate"
    fi
}

# Prints which program can fetch packages of conda-forge here.
conda_program() {
    command -v micromamba || command -v mamba || command -v conda
}

# Prints the folder of the version that QUORATE_LOCAL_POSTGRESQL names, which is fetched if need be, else of the newest that is installed.
choose_postgresql() {
    if [[ ${QUORATE_LOCAL_POSTGRESQL:-} ]]; then
        "${BASH_SOURCE[0]%/*}/fetch-postgresql" "$QUORATE_LOCAL_POSTGRESQL"
    else
        find_postgresql
    fi
}

# Prints the folder with initdb and pg_ctl of the newest PostgreSQL server that is installed, or of the one of this version.
find_postgresql() {
    local bin version wanted=${1:-}
    for bin in $(printf '%s\n' /usr/lib/postgresql/*/bin /usr/pgsql-*/bin | sort -Vr) \
        "$(pg_config --bindir 2>/dev/null || true)" "$(dirname "$(command -v initdb || echo /none/initdb)")"; do
        if [[ -x $bin/initdb && -x $bin/pg_ctl ]]; then
            version=$("$bin/postgres" --version | sed -n 's/^[^0-9]*\([0-9]*\).*/\1/p')
            if [[ -n $version && $version -ge $oldest_postgresql && ${wanted:-$version} == "$version" ]]; then
                printf '%s\n' "$bin"
                return
            fi
        fi
    done
    return 1
}

apt_is_fresh=
longest_apt_wait=600

# Once in a run, and only if something is missing.
apt_refresh() {
    if [[ -z $apt_is_fresh ]]; then
        say "updating the package lists"
        apt_get update
        apt_is_fresh=yes
    fi
}

apt_install() {
    apt_refresh
    say "installing $*"
    apt_get install -y --no-install-recommends "$@"
}

# Quiet while it works, everything it said when it does not. A machine that has just been started often installs updates by itself; then
# another program holds the lock.
apt_get() {
    local log deadline=$((SECONDS + longest_apt_wait)) is_waiting=
    log=$(mktemp)
    until LC_ALL=C DEBIAN_FRONTEND=noninteractive with_progress "running apt-get" logged_to "$log" apt-get -q -o Dpkg::Use-Pty=0 "$@"; do
        if ((SECONDS >= deadline)) || ! grep -q '^E: Could not get lock' "$log"; then
            cat "$log" >&2
            rm -f "$log"
            die "apt-get $* failed"
        fi
        [[ $is_waiting ]] || say "waiting for another process to release the package manager lock (at most $longest_apt_wait s)"
        is_waiting=yes
        sleep 1
    done
    rm -f "$log"
}

# Prints the address of the Debian mirror that apt uses, and fails if there is none.
debian_mirror() {
    [[ $(configured_debian_mirrors) ]] || apt_refresh
    configured_debian_mirrors | sed -n 1p | grep .
}

configured_debian_mirrors() {
    # shellcheck disable=SC2016 # apt-get expands the format.
    apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' 'Label: Debian'
}

is_in_archive() { apt-cache show "$1" >/dev/null 2>&1; }

install_jdk() {
    apt_refresh
    if is_in_archive "openjdk-$oldest_java-jdk-headless"; then
        apt_install "openjdk-$oldest_java-jdk-headless"
    else
        install_conda_jdk
    fi
}

# Debian starts a cluster of its own with every server package; ours are started by the agent. Clusters that exist stay as they are.
install_postgresql() {
    apt_install postgresql-common
    if grep -q '^[[:space:]]*#\{0,1\}[[:space:]]*create_main_cluster' "$new_cluster_settings"; then
        sed -i 's/^[[:space:]]*#\{0,1\}[[:space:]]*create_main_cluster.*/create_main_cluster = false/' "$new_cluster_settings"
    else
        printf 'create_main_cluster = false\n' >>"$new_cluster_settings"
    fi
    apt_install postgresql
}

# Can this script have something installed?
may_install() { [[ $(id -u) -eq 0 ]] && have apt-get; }

# Later suites have the client in a package of its own.
install_docker() {
    apt_refresh
    if is_in_archive docker-cli; then
        apt_install docker.io docker-cli
    else
        apt_install docker.io
    fi
}

# With a font: without one no text has a size.
install_chromium() { apt_install chromium chromium-driver fonts-dejavu-core; }

install_mkdocs() { apt_install mkdocs mkdocs-material; }

# Debian has no SeaweedFS, the S3 server of the tests.
fetched_seaweedfs() { printf '%s\n' "$(cache_directory)/seaweedfs"; }
find_seaweedfs() { command -v weed || { [[ -e $(fetched_seaweedfs)/fetched ]] && printf '%s\n' "$(fetched_seaweedfs)/bin/weed"; }; }
install_seaweedfs() { install_from_conda SeaweedFS "$(fetched_seaweedfs)" seaweedfs=4.18; }

# Debian 12 has no Java 25. The dependencies of this package serve only graphical programs.
fetched_jdk() { printf '%s\n' "$(cache_directory)/java$oldest_java"; }
find_conda_jdk() { [[ -e $(fetched_jdk)/fetched ]] && printf '%s\n' "$(fetched_jdk)/lib/jvm"; }
install_conda_jdk() { install_from_conda "Java $oldest_java" "$(fetched_jdk)" --no-deps "openjdk=$oldest_java"; }

# Copies the runtime of that JDK into the root directory of an image, where the launchers find it. Argument: ROOT
copy_java_runtime() {
    local home=$1/usr/lib/jvm/java-$oldest_java
    find_conda_jdk >/dev/null || install_conda_jdk
    (umask 022 && mkdir -p "$home")
    tar -C "$(find_conda_jdk)" -c --mode=u=rwX,go=rX --exclude=src.zip bin/java conf legal lib release | tar -C "$home" -xp --no-same-owner
}

# Debian has no recent Maven, but its Maven can download one from the repository that the user has configured.
maven_release=3.10.3
fetched_maven() { printf '%s\n' "$(cache_directory)/apache-maven-$maven_release"; }

has_maven() {
    local version
    [[ ! -x $(fetched_maven)/bin/mvn ]] || return 0
    have mvn && version=$(mvn -B --version 2>/dev/null | sed -n 's/.*Apache Maven \([0-9.]*\).*/\1/p') &&
        printf '%s\n' "$oldest_maven" "$version" | sort --check=quiet --version-sort
}

install_maven() (
    have mvn || apt_install maven
    say "downloading Maven $maven_release"
    download=$(mktemp -d)
    trap 'rm -rf "$download"' EXIT
    cd "$download" || exit
    JAVA_HOME=$(find_jdk) mvn -B -q dependency:copy "-Dartifact=org.apache.maven:apache-maven:$maven_release:tar.gz:bin" -DoutputDirectory=. >&2 ||
        die "could not download Maven $maven_release: see the messages above"
    tar -xzf apache-maven-*.tar.gz --no-same-owner
    mkdir -p "$(cache_directory)"
    mv "apache-maven-$maven_release" "$(cache_directory)"
)

fetched_node() { printf '%s\n' "$(cache_directory)/node$oldest_node"; }
install_node() { install_from_conda Node.js "$(fetched_node)" "nodejs=$oldest_node"; }

find_node() {
    if have node && (($(node --print 'parseInt(process.versions.node)') >= oldest_node)); then
        command -v node
    else
        [[ -e $(fetched_node)/fetched ]] && printf '%s\n' "$(fetched_node)/bin/node"
    fi
}

# Arguments: NAME DIRECTORY [OPTION]... PACKAGE
install_from_conda() {
    local fetcher
    fetcher=$(conda_program) || die "downloading $1 requires micromamba, mamba or conda. Install one of these."
    say "downloading $1"
    rm -rf "$2"
    "$fetcher" create --yes --quiet --prefix "$2" --override-channels --channel conda-forge "${@:3}" >&2 ||
        die "could not download $1: see the messages above"
    touch "$2/fetched"
}

install_haproxy() { install_unstarted haproxy; }
install_keepalived() { install_unstarted keepalived; }
install_pgbouncer() { install_unstarted pgbouncer; }
install_prometheus() { install_unstarted prometheus; }

# Some packages start a service of their own, now and with the machine. The tests want their programs only. Whether a service may be started is
# asked of a program, if there is one (invoke-rc.d(8)).
install_unstarted() {
    local service=$1
    apt_refresh
    (
        if [[ ! -e $service_policy ]]; then
            trap 'rm -f "$service_policy"' EXIT
            printf '#!/bin/sh\nexit 101\n' >"$service_policy"
            chmod 755 "$service_policy"
        fi
        apt_install "$service"
    )
    update-rc.d "$service" disable
}

# Installs what is missing of: jdk maven postgresql iproute2 debootstrap docker haproxy keepalived pgbouncer prometheus chromium curl libfaketime shellcheck tini. Without the right to install it says what to install, and ends.
ensure() {
    local tool missing=() packages=()
    for tool in "$@"; do
        case $tool in
            jdk) find_jdk >/dev/null || missing+=(jdk) packages+=("openjdk-$oldest_java-jdk-headless (or a later JDK)") ;;
            maven) has_maven || missing+=(maven) packages+=("Maven $oldest_maven or later") ;;
            postgresql)
                find_postgresql >/dev/null ||
                    missing+=(postgresql) packages+=("postgresql (with 'create_main_cluster = false' in $new_cluster_settings)")
                ;;
            iproute2) have ip || missing+=(iproute2) packages+=(iproute2) ;;
            gcc) { have gcc && [[ -e /usr/include/stdio.h ]]; } || missing+=(gcc) packages+=(gcc libc6-dev) ;;
            locales) [[ -e /usr/share/i18n/locales/de_DE ]] || missing+=(locales) packages+=(locales) ;;
            libfuse3-dev) [[ -e /usr/include/fuse3/fuse.h ]] || missing+=(libfuse3-dev) packages+=(libfuse3-dev) ;;
            e2fsprogs) have mkfs.ext4 || missing+=(e2fsprogs) packages+=(e2fsprogs) ;;
            rust-coreutils) [[ -e /usr/lib/cargo/bin/coreutils/sleep ]] || missing+=(rust-coreutils) packages+=(rust-coreutils) ;;
            node) find_node >/dev/null || missing+=(node) packages+=("Node.js $oldest_node or later") ;;
            repmgr) have repmgr || missing+=(repmgr) packages+=(repmgr) ;;
            vde-switch) have vde_switch || missing+=(vde-switch) packages+=(vde-switch) ;;
            vde-wirefilter) have wirefilter || missing+=(vde-wirefilter) packages+=(vde-wirefilter) ;;
            xfsprogs) have xfs_io || missing+=(xfsprogs) packages+=(xfsprogs) ;;
            systemd-container) have systemd-nspawn || missing+=(systemd-container) packages+=(systemd-container) ;;
            openssh-client) have ssh || missing+=(openssh-client) packages+=(openssh-client) ;;
            qemu-system-x86) have qemu-system-x86_64 || missing+=(qemu-system-x86) packages+=(qemu-system-x86) ;;
            qemu-user-static) have qemu-aarch64-static || missing+=(qemu-user-static) packages+=(qemu-user-static) ;;
            apt-utils) have apt-ftparchive || missing+=(apt-utils) packages+=(apt-utils) ;;
            createrepo-c) have createrepo_c || missing+=(createrepo-c) packages+=(createrepo-c) ;;
            gnupg) { have gpg && have gpg-agent; } || missing+=(gnupg) packages+=(gnupg) ;;
            rpm) { have rpmbuild && have rpmsign; } || missing+=(rpm) packages+=(rpm) ;;
            dnf | iptables | jq | openssl) have "$tool" || missing+=("$tool") packages+=("$tool") ;;
            seaweedfs) find_seaweedfs >/dev/null || missing+=(seaweedfs) packages+=("seaweedfs (from conda-forge)") ;;
            debootstrap) have debootstrap || missing+=(debootstrap) packages+=(debootstrap) ;;
            # Debian installs PgBouncer outside the PATH of an ordinary user, where clusterctl finds it too.
            pgbouncer) have pgbouncer || have /usr/sbin/pgbouncer || missing+=(pgbouncer) packages+=(pgbouncer) ;;
            haproxy | keepalived | prometheus | curl | docker-compose | pgbackrest | patchelf | shellcheck | tini) have "$tool" || missing+=("$tool") packages+=("$tool") ;;
            chromium) { have chromium && have chromedriver; } || missing+=(chromium) packages+=(chromium chromium-driver) ;;
            mkdocs) { have mkdocs && [[ $(mkdocs build --help) == *material* ]]; } || missing+=(mkdocs) packages+=(mkdocs mkdocs-material) ;;
            libfaketime) compgen -G '/usr/lib/*/faketime/libfaketimeMT.so.1' >/dev/null || missing+=(libfaketime) packages+=(libfaketime) ;;
            docker) { have docker && have dockerd; } || missing+=(docker) packages+=("docker.io (or another Docker engine)") ;;
            *) die "invalid value \"$tool\" for ensure: expected one of jdk, maven, postgresql, iproute2, e2fsprogs, xfsprogs, debootstrap, systemd-container, docker, docker-compose, haproxy, keepalived, pgbouncer, prometheus, chromium, mkdocs, curl, pgbackrest, libfaketime, libfuse3-dev, locales, patchelf, repmgr, shellcheck, tini, vde-switch, vde-wirefilter, apt-utils, createrepo-c, dnf, gnupg, jq, openssh-client, openssl, qemu-system-x86, qemu-user-static, rpm, rust-coreutils, node, seaweedfs" ;;
        esac
    done
    if ((${#missing[@]} == 0)); then
        return
    fi
    if ! may_install; then
        say "missing: ${missing[*]}. This script can install packages only as root on Debian or Ubuntu. Install these packages manually:"
        printf '    %s\n' "${packages[@]}" >&2
        exit 1
    fi
    for tool in "${missing[@]}"; do
        case $tool in
            gcc) apt_install gcc libc6-dev ;;
            rust-coreutils) apt_install "$tool" ;;
            iproute2 | e2fsprogs | xfsprogs | debootstrap | systemd-container | curl | docker-compose | libfaketime | locales | pgbackrest | patchelf | shellcheck | tini | repmgr | vde-*) apt_install "$tool" ;;
            apt-utils | createrepo-c | dnf | gnupg | iptables | jq | libfuse3-dev | openssl | rpm) apt_install "$tool" ;;
            openssh-client | qemu-*) apt_install "$tool" ;;
            *) "install_$tool" ;;
        esac
    done
}

# After `ensure jdk maven`: Maven runs on the JDK that was found, whatever `java` is on PATH.
use_jdk() {
    JAVA_HOME=$(find_jdk) || die "could not find a JDK $oldest_java or later"
    export JAVA_HOME
    [[ ! -x $(fetched_maven)/bin/mvn ]] || PATH=$(fetched_maven)/bin:$PATH
}
