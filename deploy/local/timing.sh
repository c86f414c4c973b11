# Sourced by `verify`, after lib.sh, engine.sh and restarts.sh: runs Maven, and tells where the time went.

timing_report=$project_root/deploy/src/test/java/io/quorate/deploy/TimingReport.java
module_header='^\[.*INFO.*\] .*-<.*:([[:alnum:]_.-]+).* >-'
notes=''

# From here on the time belongs to this step.
begin_step() {
    [[ $notes ]] || notes=$(mktemp)
    printf '%s %s\n' "$(date +%s%3N)" "$1" >>"$notes"
}

# Passes on what Maven says; each module that it begins is a step.
note_modules() {
    local line
    # Whoever interrupts everything wants to see how it ends.
    trap '' HUP INT TERM
    : >"$notes.reading"
    while IFS= read -r line || [[ $line ]]; do
        printf '%s\n' "$line"
        [[ ! $line =~ $module_header ]] || begin_step "${BASH_REMATCH[1]}"
    done
}

# Runs Maven with these arguments and returns its exit code.
timed_maven() {
    local code=0 output reader
    begin_step Maven
    exec {output}> >(note_modules)
    reader=$!
    # Until it says so, a signal would end it.
    while [[ ! -e $notes.reading ]] && kill -0 "$reader" 2>/dev/null; do sleep 0.01; done
    rm -f "$notes.reading"
    attend ${maven_wrapper:+"$maven_wrapper"} mvn "$@" >&"$output" || code=$?
    exec {output}>&-
    # It ends with what it reads.
    wait "$reader" || say "part of the Maven output was lost"
    return "$code"
}

# Prints what took how long since the first step, also of a run that has failed or was interrupted.
tell_times() {
    if [[ $notes ]]; then
        "$JAVA_HOME/bin/java" "$timing_report" "$project_root" "$notes" || say "could not produce the timing report: see the messages above"
        rm -f "$notes" "$notes.reading"
        notes=''
    fi
}
