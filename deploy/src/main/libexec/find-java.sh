# Sourced by the launchers. Sets `java` (the program), `java_version` and `java_major` (its feature version), or explains and ends. Each program
# that is started on the way costs a command a millisecond or two, so the shell does what it can by itself.

oldest_java=25

refuse() {
    echo "${0##*/}: $1" >&2
    exit 69
}

# Reads the version from the file that every JDK carries; starting a JVM only to ask would cost more than most commands.
read_java_version() {
    release=${java%/bin/java}/release
    if [ ! -f "$release" ] || [ ! -r "$release" ]; then
        release=$(readlink -f "$java")
        release=${release%/*/*}/release
    fi
    java_version=
    if [ -r "$release" ]; then
        while [ -z "$java_version" ] && IFS='"' read -r key value _; do
            [ "$key" != JAVA_VERSION= ] || java_version=$value
        done <"$release"
    else
        java_version=$("$java" -version 2>&1 | sed -n 's/^[a-z]* version "\([^"]*\)".*/\1/p' | head -n 1)
    fi
    java_major=${java_version%%[!0-9]*}
}

# Prints the first installed Java that is recent enough. The jre-* links come first, because an RPM update does not rename them.
installed_java() (
    set +f
    for java in /usr/lib/jvm/jre-*/bin/java /usr/lib/jvm/*/bin/java; do
        if [ -x "$java" ] && read_java_version && [ "${java_major:-0}" -ge "$oldest_java" ]; then
            echo "$java"
            return
        fi
    done
    return 1
)

if [ -n "${JAVA_HOME:-}" ]; then
    java=$JAVA_HOME/bin/java
    [ -x "$java" ] || refuse "invalid value \"$JAVA_HOME\" for JAVA_HOME: expected the home directory of Java $oldest_java or later, but it has no bin/java"
    read_java_version
    # The variable may date from a version of Quorate that ran on an older Java.
    if [ "${java_major:-0}" -lt "$oldest_java" ] && recent_java=$(installed_java); then
        java=$recent_java
        read_java_version
    fi
elif ! { java=$(command -v java) && read_java_version && [ "${java_major:-0}" -ge "$oldest_java" ]; }; then
    # Installing a package's Java does not always make it the default.
    java=$(installed_java || command -v java) ||
        refuse "could not find java on PATH or in /usr/lib/jvm, and JAVA_HOME is not set; Java $oldest_java or later is required"
    read_java_version
fi

[ -n "$java_major" ] || refuse "could not determine the version of '$java'; Java $oldest_java or later is required"
[ "$java_major" -ge "$oldest_java" ] || refuse "'$java' is version $java_version; Java $oldest_java or later is required"

# By default, the JVM starts programs through lib/jspawnhelper, which rejects the running JVM once a Java update has replaced that file
# (JDK-8325621). FORK needs no helper.
launch_mechanism=-Djdk.lang.Process.launchMechanism=FORK

# In the locale C, Java replaces non-ASCII characters in arguments and file names. It also uses that locale if any LC_ variable names a locale
# that is not installed, which is common after an SSH login. LANGUAGE would translate the system's error messages, which the agent reads.
case ${LC_ALL:-${LC_CTYPE:-${LANG:-C}}} in
    C | POSIX | *[Uu][Tt][Ff]-8* | *[Uu][Tt][Ff]8*) export LC_ALL=C.UTF-8 LANGUAGE='' ;;
esac

# A host may set these variables for its other Java programs. With a second collector, or an initial heap above our limit, the JVM would not start.
without_conflicts() { printf ' %s' "$1" | sed -E -e :next -e 's/ -(XX:[+]Use[A-Za-z0-9]+GC|Xms[0-9]+[A-Za-z]?)([[:space:]]|$)/\2/' -e 't next' -e 's/^ //'; }
[ -z "${JAVA_TOOL_OPTIONS:-}" ] || JAVA_TOOL_OPTIONS=$(without_conflicts "$JAVA_TOOL_OPTIONS")
[ -z "${JDK_JAVA_OPTIONS:-}" ] || JDK_JAVA_OPTIONS=$(without_conflicts "$JDK_JAVA_OPTIONS")
[ -z "${_JAVA_OPTIONS:-}" ] || _JAVA_OPTIONS=$(without_conflicts "$_JAVA_OPTIONS")
