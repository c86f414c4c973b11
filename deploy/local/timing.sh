# Sourced by `verify`, after lib.sh, engine.sh and restarts.sh: runs Maven, and tells where the time went.

timing_report=$project_root/deploy/src/test/java/io/quorate/deploy/TimingReport.java
module_header='^\[.*INFO.*\] .*-<.*:([[:alnum:]_.-]+).* >-'
# Matches the totals of a module, and the classes with failed or skipped tests.
test_result='Tests run: [1-9].*Skipped: [0-9]+$|(WARNING|ERROR).* Tests run: '
# Also matches a test JVM that failed without writing a report.
ignored_failure='^\[ERROR\] (Tests run: |There (are test failures|was a timeout|was an error))|SurefireBooterForkException'
failure_lines=60
notes='' maven_log=''

# From here on the time belongs to this step.
begin_step() {
    [[ $notes ]] || notes=$(mktemp)
    printf '%s %s\n' "$(date +%s%3N)" "$1" >>"$notes"
}

# Appends a line to the log. The goal `clean` removes the log's directory while Maven runs.
log_line() {
    [[ -d ${maven_log%/*} ]] || mkdir -p "${maven_log%/*}"
    printf '%s\n' "$1" >>"$maven_log"
}

# Logs Maven's output, and prints only the modules and their results. A build server may keep no files, so it gets all output.
note_modules() {
    local line='' piece code begun=$SECONDS printed=$SECONDS classes=0
    # Whoever interrupts everything wants to see how it ends.
    trap '' HUP INT TERM
    : >"$notes.reading"
    while :; do
        if ((SECONDS - printed >= 2 * progress_seconds)); then
            say "still running ($((SECONDS - begun)) s, $classes test classes finished)"
            printed=$SECONDS
        fi
        code=0
        IFS= read -r -t 1 piece || code=$?
        line+=$piece
        # After a timeout, the rest of the line is still to come.
        ((code <= 128)) || continue
        [[ $code == 0 || $line ]] || break
        log_line "$line"
        [[ $line != *'Tests run: '*' -- in '* ]] || classes=$((classes + 1))
        [[ ! $line =~ $module_header ]] || begin_step "${BASH_REMATCH[1]}"
        if [[ ${CI:-} || $line =~ $module_header || $line =~ $test_result ]]; then
            printf '%s\n' "$line"
            printed=$SECONDS
        fi
        line=''
    done
}

# Succeeds if a test report that was written after this time, in seconds since 1970, contains a failure.
has_failed_tests() {
    # The style checks run no tests, and the reports then belong to the part that runs beside them.
    [[ ${QUORATE_LOCAL_STYLE-} != here && $(find "$project_root" -ignore_readdir_race -path '*/target/*-reports/TEST-*.xml' -newermt "@$1" \
        -exec grep -lE '^ *<(failure|error)[ />]' {} +) ]]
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
    attend "${maven_wrapper[@]}" mvn "$@" >&"$output" 2>&1 || code=$?
    exec {output}>&-
    # It ends with what it reads.
    wait "$reader" || say "part of the Maven output was lost"
    return "$code"
}

# Prints the path of a part's files, without the suffix of the log, of the list of tests or of the result.
files_of() { printf '%s\n' "$project_root/target/verify/${1//[^[:alnum:]]/-}"; }

# Runs Maven, and ends with its errors and the path of its log. Arguments: NAME MAVEN_ARGUMENT...
logged_maven() {
    local name=$1 begun=$SECONDS code=0 result=passed times started
    shift
    maven_log=$(files_of "$name").log
    rm -f "$maven_log"
    log_line "mvn ${*@Q}"
    say "running $name"
    started=$(date +%s.%N)
    # After a failed test, Maven would skip all modules that depend on that test's module, even with --fail-at-end.
    timed_maven -Dmaven.test.failure.ignore "$@" || code=$?
    if ((code == 0)) && { has_failed_tests "$started" || grep -aqE "$ignored_failure" "$maven_log"; }; then
        code=1
    fi
    times=$(tell_times) notes=''
    log_line "$times"
    [[ ! ${CI:-} ]] || printf '%s\n' "$times"
    if ((code > 0)); then
        result=FAILED
        # The compiler's warnings fail the build too.
        grep -aE '^\[ERROR\] +[^ ]|^\[WARNING\] .*\.java:' "$maven_log" | sed -n "1,${failure_lines}p" || true
    fi
    say "$name: $result after $((SECONDS - begun)) s; the full log is $maven_log"
    return "$code"
}

# Prints what took how long since the first step, also of a run that has failed or was interrupted.
tell_times() {
    if [[ $notes ]]; then
        "$JAVA_HOME/bin/java" "$timing_report" "$project_root" "$notes" "${maven_log%.log}.tsv" ||
            say "could not produce the timing report: see the messages above"
        [[ ${QUORATE_LOCAL_STYLE-} != here ]] || rm -f "${maven_log%.log}.tsv"
        rm -f "$notes" "$notes.reading"
    fi
}
