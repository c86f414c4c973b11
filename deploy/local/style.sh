# Sourced by `verify`, after lib.sh, engine.sh and restarts.sh, with parts.sh: has the style judged beside the build.
# Error Prone takes two thirds of the compiler's time, and a compiler keeps only one processor busy.
# So a second Maven compiles with Error Prone, into `target/style`, and the first one does without.

style_judge='' style_code=0 style_commit=''

# With these arguments for Maven. A word among them that is no option may be a goal, such as `clean`: one Maven does everything then.
begin_style() {
    local argument
    unset QUORATE_LOCAL_STYLE
    for argument in "$@"; do
        [[ $argument == -* ]] || return 0
    done
    # Both may fetch the same file: each writes one of its own, and moves it into place.
    export MAVEN_OPTS="${MAVEN_OPTS:-} -Daether.connector.resumeDownloads=false"
    QUORATE_LOCAL_STYLE=here start_as style_judge \
        mvn -q -B -ntp -Dstyle.color=never -f "$project_root" "$@" test-compile spotless:check </dev/null >&2
    style_commit=$(tested_commit) || true
    export QUORATE_LOCAL_STYLE=elsewhere
}

# Waits for the verdict, unless it was given before.
style_holds() {
    if [[ $style_judge ]]; then
        attended=$style_judge
        await_end "$style_judge" || style_code=$?
        attended='' style_judge=''
    fi
    ((style_code == 0)) || say "the style check failed: see the messages above, or run 'mvn test-compile spotless:check'"
    return "$style_code"
}

# Is what is checked out now what the style was judged of?
is_style_current() { [[ ! ${QUORATE_LOCAL_STYLE:-} || $style_commit == "$(tested_commit)" ]]; }

# Maven compiles nothing again that is up to date: classes whose style has not passed would let its next run pass.
end_style() {
    if [[ $style_judge ]]; then
        kill -TERM "$style_judge" 2>/dev/null || true
        await_end "$style_judge" || style_code=$?
    fi
    ((style_code == 0)) || rm -rf "$project_root"/*/target/{classes,test-classes}
}
