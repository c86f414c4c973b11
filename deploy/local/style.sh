# Sourced by `verify`, after lib.sh, engine.sh and restarts.sh: has the style judged beside the build. Error Prone takes two thirds of the compiler's time,
# and a compiler keeps one processor busy. So a second Maven compiles with it, into `target/style`, and the first one does without.

style_judge=''

# With these arguments for Maven. A word among them that is no option may be a goal, such as `clean`: one Maven does everything then.
begin_style() {
    local argument
    unset QUORATE_LOCAL_STYLE
    for argument in "$@"; do
        [[ $argument == -* ]] || return 0
    done
    # Both may fetch the same file: each writes one of its own, and moves it into place.
    export MAVEN_OPTS="${MAVEN_OPTS:-} -Daether.connector.resumeDownloads=false"
    QUORATE_LOCAL_STYLE=here nice mvn -q -B -ntp -Dstyle.color=never -f "$project_root" "$@" test-compile spotless:check </dev/null >&2 &
    style_judge=$!
    export QUORATE_LOCAL_STYLE=elsewhere
}

# Waits for the verdict, unless it was given before.
style_holds() {
    local code=0
    [[ $style_judge ]] || return 0
    attended=$style_judge
    await_end "$style_judge" || code=$?
    attended='' style_judge=''
    ((code == 0)) || say "the style does not hold: see above, or run 'mvn clean test-compile spotless:check'"
    return "$code"
}

end_style() {
    [[ -z $style_judge ]] || kill -TERM "$style_judge" 2>/dev/null || true
}
