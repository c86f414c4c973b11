# restore_command of a server on restored data:  fetch-wal.sh NAME PATH
# WalSupply puts these in front of it:
#   work       a directory for notes
#   fetch      a function: gets NAME out of the archive into PATH. 1: it is not there
#   last       the segment with which the recovery ends; empty for none
#   own        the pg_wal of the stopped server that wrote this WAL; empty for none
#   waldump    pg_waldump, if no tablespace may be made; else empty
# PostgreSQL takes every exit code up to 125 for the end of WAL, and would promote.
name=$1 path=$2

refuse() {
    echo "$1" >"$work/refusal"
    exit 126
}

place() { echo "${1#????????}"; }

# Its record names the place that the tablespace has in the living server. It may begin in the segment before.
makes_tablespace() {
    mkdir -p "$work/wal" && cp "$path" "$work/wal/$name" || refuse "could not copy $name to $work"
    before=
    if [ -e "$work/before" ]; then
        before=${name%????????????????}$(cat "$work/before.place")
        [ "$before" != "$name" ] && mv "$work/before" "$work/wal/$before" || before=
    fi
    {
        "$waldump" -r Tablespace -p "$work/wal" "$name"
        [ -z "$before" ] || "$waldump" -r Tablespace -p "$work/wal" "$before" "$name"
    } >"$work/records" 2>/dev/null
    mv "$work/wal/$name" "$work/before" && place "$name" >"$work/before.place" && rm -r "$work/wal"
    # An in-place tablespace has an empty location, and is created inside the restored data.
    grep 'desc: CREATE' "$work/records" | grep -qv 'desc: CREATE [0-9]* ""'
}

is_after() { expr "x$1" \> "x$2" >/dev/null; }

take_own() { cp "$own/$name" "$path" || refuse "could not copy $name from $own"; }

case $name in *.history) segment= ;; *) segment=yes ;; esac

if [ -n "$segment" ] && [ -n "$last" ] && is_after "$(place "$name")" "$(place "$last")"; then
    [ ! -e "$work/served" ] || : >"$work/replayed"
    exit 1
fi

if [ -n "$own" ] && [ -e "$own/archive_status/$name.ready" ]; then
    take_own
else
    fetch "$name" "$path" >"$work/fetched" 2>&1
    case $? in
        0) ;;
        1) [ -n "$own" ] && [ -s "$own/$name" ] && take_own || exit 1 ;;
        *) refuse "$name cannot be read from the archive: $(grep -m 1 'ERROR' "$work/fetched")" ;;
    esac
fi

if [ -n "$segment" ] && [ -n "$waldump" ]; then
    # Its exit code says nothing later: it fails at the end of every segment.
    "$waldump" --version >/dev/null 2>&1 || refuse "could not run $waldump to check whether $name creates a tablespace"
    if makes_tablespace; then
        : >"$work/tablespace"
        refuse "$name creates a tablespace, so replaying it could write into a tablespace of the current or a retained data directory. Use a later backup or another host."
    fi
fi
# Also of a later timeline: the next primary may have taken over within it.
if [ -n "$segment" ] && [ "$(place "$name")" = "$(place "$last")" ] && ! is_after "$last" "$name"; then
    : >"$work/served"
fi
