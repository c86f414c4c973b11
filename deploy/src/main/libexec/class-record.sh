# Sourced by the launchers, after find-java.sh. A class record is what the JVM has kept of a program's classes, in the form in which it maps
# them into memory ("class data sharing", java(1)): the program then starts with half the work. It fits one build of the JVM and the jars
# that it was made with; the JVM looks, and goes on without it otherwise.

# May FILE be used, the record of the jars in DIRECTORY? Whoever writes a record decides what runs in the name of those who use it. So it has to
# belong to root or the caller, like the directory that it is in and all above, and nobody else can put another one there. Above that directory
# a group may write: in many homes everybody has a group of his own. The JVM knows a jar by its size and time, and the next build may have the
# same: jars that were put there after the record need another one.
is_trusted() {
    [ -r "$1" ] || return 1
    file=$1 jars=$2 path=$1 directory=${1%/*}
    set -- "$jars"
    while [ -n "$path" ]; do
        set -- "$@" "$path"
        path=${path%/*}
    done
    # The effective one (proc(5)).
    while read -r key _ uid _ && [ "$key" != Uid: ]; do :; done </proc/self/status
    suspects=$(find "$@" -prune \( -type l -o ! -user 0 ! -user "$uid" -o -perm -002 ! -perm -1000 \
        -o -perm -020 \( -type f -o -samefile "$directory" \) -o -samefile "$jars" -newercc "$file" \) -print 2>&1) && [ -z "$suspects" ]
}

# Prints the user's own record for this distribution, in the directory CACHE, without the links on the way there. Fails if there is no CACHE.
own_record() (
    cd -P "$1" 2>/dev/null || exit
    folder=$(pwd)
    IFS=/
    # shellcheck disable=SC2086 # taken apart, to be one name: %opt%quorate
    set -- $home
    IFS=%
    echo "$folder/clusterctl-java$java_version$*.jsa"
)

# Sets `record` to that of clusterctl, or to nothing. Where the distribution has none, each user gets one of his own. It is made in the background,
# for the next time; what could not be made is tried again a day later.
find_clusterctl_record() {
    record=$home/lib/clusterctl-java$java_version.jsa
    if is_trusted "$record" "$home/lib/client"; then
        return
    fi
    record=
    cache=${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}/quorate
    own=$(own_record "$cache") || own=
    if [ -n "$own" ] && is_trusted "$own" "$home/lib/client"; then
        record=$own
    elif [ -z "$own" ] || [ ! -e "$own.new" ] || [ -n "$(find "$own.new" -prune -mtime +0)" ]; then
        (setsid bash "$home/libexec/record-classes" --own "$cache" </dev/null >/dev/null 2>&1 &)
    fi
}
