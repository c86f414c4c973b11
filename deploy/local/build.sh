# Sourced by `up`, after lib.sh: finds the distribution's archive, and builds it when there is none or sources are newer.

# Prints the archive. QUORATE_LOCAL_ARCHIVE names another one, or the directory of an unpacked one, which is then taken as it is.
distribution_archive() {
    local archive
    if [[ -n ${QUORATE_LOCAL_ARCHIVE:-} ]]; then
        [[ -f $QUORATE_LOCAL_ARCHIVE && -r $QUORATE_LOCAL_ARCHIVE ]] || is_distribution "$QUORATE_LOCAL_ARCHIVE" ||
            refuse QUORATE_LOCAL_ARCHIVE "$QUORATE_LOCAL_ARCHIVE" "a readable quorate-VERSION.tar.gz, or the directory of an unpacked archive"
        printf '%s\n' "$QUORATE_LOCAL_ARCHIVE"
        return
    fi
    archive=$(built_archive)
    if [[ ! -e $archive || -n $(first_newer_source "$archive") ]]; then
        build_distribution >&2
        archive=$(built_archive)
        # What has not changed is not packed again.
        touch "$archive"
    fi
    printf '%s\n' "$archive"
}

# Each build removes the archives of other versions. Prints a path that does not exist if nothing was built yet.
built_archive() { printf '%s\n' "$project_root"/deploy/target/quorate-*.tar.gz | sort --version-sort | tail -n 1; }

is_distribution() { [[ -x $1/bin/quorate-agent && -x $1/bin/clusterctl ]]; }

first_newer_source() {
    local module sources=("$project_root/pom.xml" "$project_root/README.md")
    for module in proto consensus node-agent client deploy; do
        sources+=("$project_root/$module/pom.xml" "$project_root/$module/src/main")
    done
    find "${sources[@]}" -type f -newer "$1" -print -quit 2>/dev/null
}

build_distribution() {
    say "building Quorate; the first build also downloads its libraries"
    with_progress building build_archive || die "the build failed: see the messages above"
    say "built"
}

# Builds only the archive, without the tests, the linters and the Debian packages. Prints each module as it begins, and all errors.
build_archive() {
    cd "$project_root" || return
    QUORATE_LOCAL_STYLE=elsewhere mvn -B -ntp -Dstyle.color=never --threads 2 -Dmaven.test.skip -Denforcer.skip -Djdeb.skip -pl deploy -am package |
        sed -nuE -e "s/.*Building Quorate: (.*) [0-9.]+ +(\[[0-9/]+\]).*/${0##*/}: building \1 \2/p" -e '/ERROR|^Error/,$p'
}
