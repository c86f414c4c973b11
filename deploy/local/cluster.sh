# Sourced, after lib.sh, by the scripts that work on a local cluster (bash): which directory it is in, what it consists of, as whom it runs.

# Written before anything else, and the proof that a directory is ours to stop and to remove.
cluster_file=cluster.conf
cluster_file_title='# A local cluster of Quorate (deploy/local). "down --purge" removes this directory.'
application=app
cluster_name=local
# For each host in turn: a frozen one takes connections and never answers.
connect_seconds=2

# The tests set LOCAL_CLUSTER_DEFAULT_DIR, so that they cannot find the user's cluster.
default_directory() {
    if [[ ${LOCAL_CLUSTER_DEFAULT_DIR:-} ]]; then
        printf '%s\n' "$LOCAL_CLUSTER_DEFAULT_DIR"
    elif [[ $EUID -eq 0 ]]; then
        echo /var/lib/quorate-local
    else
        printf '%s\n' "${XDG_DATA_HOME:-${HOME:?HOME is not set: specify the directory with --dir}/.local/share}/quorate/local"
    fi
}

# One for each user: two users of a machine, or of a checkout, have two clusters. One user may have several, made in several terminals: the
# file has the last one, and the one beside it all that `up` has ever worked on.
memory_file() {
    printf '%s\n' "${XDG_STATE_HOME:-${HOME:-/nonexistent}/.local/state}/quorate/local-directory"
}

remember_directory() {
    local file
    file=$(memory_file)
    if ! { mkdir -p "$(dirname "$file")" && printf '%s\n' "$dir" >"$file" && add_line "$dir" "$file.all"; } 2>/dev/null; then
        say "could not write $file: pass --dir $dir to the other scripts, or set QUORATE_LOCAL_DIR"
    fi
}

add_line() { grep -qsxF -- "$1" "$2" || printf '%s\n' "$1" >>"$2"; }

# The directories of this user's clusters that still exist.
known_clusters() {
    local file each
    file=$(memory_file)
    { default_directory; cat "$file" "$file.all" 2>/dev/null || true; } | sort -u | while read -r each; do
        [[ ! -e $each/$cluster_file ]] || printf '%s\n' "$each"
    done
}

# Of the clusters that this user has, which one is meant? Nobody who named it is told.
tell_directory() {
    [[ -z $is_named && ($dir != "$(default_directory)" || $(known_clusters | wc -l) -gt 1) ]] || return 0
    say "using the cluster in $dir, on which 'up' ran last (select another with --dir DIR)"
}

forget_directory() {
    local file
    file=$(memory_file)
    if [[ -r $file && $(<"$file") == "$dir" ]]; then
        rm -f "$file"
    fi
}

# Takes --dir out of the arguments: of all of them (anywhere), or of those before the first other one (leading), where the rest is for
# another program. What is left is in `arguments`. Sets `dir`: as given, else QUORATE_LOCAL_DIR (`is_named` is set for both), else that of this
# user's last `up`, else the default.
take_directory() {
    local where=$1 given='' name=--dir file
    shift
    arguments=()
    while (($#)); do
        case $1 in
            --dir | --dir=)
                [[ $1 == --dir && -n ${2:-} ]] || refuse --dir "" "the directory of a local cluster"
                given=$2
                shift
                ;;
            --dir=*) given=${1#--dir=} ;;
            *)
                [[ $where == anywhere ]] || break
                arguments+=("$1")
                ;;
        esac
        shift
    done
    arguments+=("$@")
    if [[ -z $given && -n ${QUORATE_LOCAL_DIR:-} ]]; then
        given=$QUORATE_LOCAL_DIR name=QUORATE_LOCAL_DIR
    fi
    is_named=$given
    file=$(memory_file)
    if [[ -z $given && -r $file && -e $(<"$file")/$cluster_file ]]; then
        given=$(<"$file")
    fi
    dir=$(realpath -m -- "${given:-$(default_directory)}")
    case $dir in
        / | *[!A-Za-z0-9/._+@~-]*) refuse "$name" "$dir" "a directory path that contains only letters, digits and . _ + @ ~ - /" ;;
    esac
}

is_cluster() {
    local title=
    [[ -r $dir/$cluster_file ]] && read -r title <"$dir/$cluster_file" && [[ $title == "$cluster_file_title" ]]
}

# Reads what `up` has recorded of the cluster in `dir`.
load_cluster() {
    local key value
    nodes='' witness='' priorities='' eager='' sites='' port_base='' owner='' adopted='' binaries='' java_home=''
    while IFS='=' read -r key value; do
        case $key in
            nodes | witness | priorities | eager | sites | port_base | owner | adopted | binaries | java_home) printf -v "$key" %s "$value" ;;
        esac
    done <"$dir/$cluster_file"
    [[ $nodes && $port_base && $owner ]] ||
        die "$dir/$cluster_file is incomplete: nodes, port_base or owner is missing"
}

use_cluster() {
    is_cluster || die "there is no local cluster in $dir: start one with deploy/local/up, or specify its directory with --dir"
    tell_directory
    load_cluster
}

# A process of another user can neither be found nor signalled.
require_owner() {
    if [[ $(id -u) -ne 0 && $(id -un) != "$owner" ]]; then
        die "the cluster in $dir runs as user '$owner': run this command as that user or as root"
    fi
}

# As the user that the cluster runs as, without a controlling directory of ours that it might not be allowed to enter.
as_owner() {
    if [[ $(id -un) == "$owner" ]]; then
        "$@"
    else
        (cd / && setpriv --reuid="$owner" --regid="$(id -g "$owner")" --init-groups -- env HOME="$(owner_home)" "$@")
    fi
}

owner_home() {
    getent passwd "$owner" | cut -d: -f6
}

# Writes standard input as the owner's own file, whole or not at all.
write_as_owner() {
    # shellcheck disable=SC2016 # expanded by the inner shell
    as_owner sh -c 'umask 077 && cat >"$1.new" && mv "$1.new" "$1"' sh "$1"
}

node_names() {
    seq -f 'n%g' 1 "$nodes"
}

# Empty is no node's name: most clusters have no witness.
is_witness() { [[ $1 == "$witness" ]]; }

# Those that have a PostgreSQL.
data_nodes() {
    local each
    for each in $(node_names); do
        is_witness "$each" || echo "$each"
    done
}

node_directory() { printf '%s/%s\n' "$dir" "$1"; }

data_directory() {
    if [[ $1 == n1 && -n $adopted ]]; then
        printf '%s\n' "$adopted"
    else
        printf '%s/%s/data\n' "$dir" "$1"
    fi
}

postgres_port() { echo $((port_base + ${1#n})); }
api_offset=100
api_port() { echo $((port_base + api_offset + ${1#n})); }
raft_port() { echo $((port_base + 200 + ${1#n})); }
http_port() { echo $((port_base + 300 + ${1#n})); }

is_node() {
    [[ $1 =~ ^n[1-9][0-9]?$ ]] && ((${1#n} <= nodes))
}

# Sets `node` to the one that was typed; PRIMARY is whichever the cluster says.
take_node() {
    case ${1:-} in
        PRIMARY | primary)
            node=$(primary_node)
            is_node "$node" || die "could not resolve \"$1\": the cluster currently has no known primary. Specify one of $(node_names | paste -sd ' ')"
            say "the primary is $node"
            ;;
        *)
            is_node "${1:-}" || refuse NODE "${1:-}" "one of $(node_names | paste -sd ' ') PRIMARY"
            node=$1
            ;;
    esac
}

# Sets `node` as take_node does, for what only a PostgreSQL can do.
take_data_node() {
    take_node "${1:-}"
    ! is_witness "$node" ||
        refuse NODE "$node" "one of $(data_nodes | paste -sd ' ') PRIMARY ($node is the witness, which runs neither PostgreSQL nor guards)"
}

primary_node() {
    # Agents that are starting can keep a small machine too busy for the default timeout.
    run_clusterctl --timeout=10s -o json status | sed -n 's/.*"primary"[[:space:]]*:[[:space:]]*"\([^"]*\)".*/\1/p' | head -n 1 || true
}

# Without a process for each part: clusterctl waits for it.
endpoints() {
    local i all=
    for ((i = 1; i <= nodes; i++)); do
        all+=,127.0.0.1:$((port_base + api_offset + i))
    done
    printf '%s\n' "${all#,}"
}

# Root runs what root has put there; in the directory of somebody else's cluster it runs things as that user only.
as_author() {
    if [[ $EUID -eq 0 && ! -O $dir/$cluster_file ]]; then
        as_owner "$@"
    else
        "$@"
    fi
}

# Of any node: each agent that speaks TLS makes one. A cluster that speaks plaintext has none.
find_access() {
    local each
    access=none
    for each in "$dir"/n*/state/tls/operator.pem; do
        [[ ! -r $each ]] || access=$each
    done
}

# Where the caller has an array `through`, that command starts it.
run_clusterctl() {
    local access
    find_access
    CLUSTERCTL_ACCESS=${CLUSTERCTL_ACCESS:-$access} CLUSTERCTL_ENDPOINTS=${CLUSTERCTL_ENDPOINTS:-$(endpoints)} JAVA_HOME=$java_home \
        as_author ${through[@]+"${through[@]}"} "$dir/dist/bin/clusterctl" "$@"
}

# host:port of every PostgreSQL, separated by commas.
postgres_addresses() {
    local each
    for each in $(data_nodes); do
        printf '127.0.0.1:%s\n' "$(postgres_port "$each")"
    done | paste -sd ,
}

application_password() {
    require_owner
    [[ -r $dir/secrets/application.password ]] || die "$dir/secrets/application.password is missing: run deploy/local/up"
    tr -d '\n' <"$dir/secrets/application.password"
}

# Succeeds if the adopted server already had the application role, which then keeps a password that only its owner knows.
has_own_password() {
    [[ -e $dir/secrets/application.unused ]]
}

# Percent-encodes all but the unreserved characters of RFC 3986.
url_encoded() {
    local LC_ALL=C text=$1 character i
    for ((i = 0; i < ${#text}; i++)); do
        character=${text:i:1}
        case $character in
            [A-Za-z0-9._~-]) printf %s "$character" ;;
            *) printf '%%%02X' "'$character" ;;
        esac
    done
}

print_uri() {
    local password
    password=$(application_password)
    password=$(url_encoded "$password")
    ! has_own_password || password=''
    case ${1:-} in
        --pgbouncer) printf 'postgresql://%s%s@127.0.0.1:%s/%s\n' "$application" "${password:+:$password}" "$port_base" "$application" ;;
        --jdbc)
            printf 'jdbc:postgresql://%s/%s?targetServerType=primary&loadBalanceHosts=true&user=%s%s&connectTimeout=%s&tcpKeepAlive=true&socketTimeout=10\n' \
                "$(postgres_addresses)" "$application" "$application" "${password:+&password=$password}" "$connect_seconds"
            ;;
        *)
            printf 'postgresql://%s%s@%s/%s?target_session_attrs=read-write&connect_timeout=%s&%s\n' \
                "$application" "${password:+:$password}" "$(postgres_addresses)" "$application" "$connect_seconds" \
                'keepalives_idle=2&keepalives_interval=1&keepalives_count=3&tcp_user_timeout=5000'
            ;;
    esac
}
