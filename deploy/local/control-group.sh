# shellcheck shell=bash disable=SC2154 # dir and owner are set by cluster.sh
# Sourced by processes.sh. Gives each node of a local cluster a CPU control group, as systemd does for the service. Only root can do this;
# otherwise the agents run unprotected and report that in their status.

control_group_name() {
    local checksum
    checksum=$(cksum <<<"$dir")
    printf 'quorate-local-%s-%s\n' "${checksum%% *}" "$1"
}

# Prints the directory in which the group is created. In version 1 that is the caller's own group, whose limits then still apply. Version 2
# allows no controllers below a group that has processes, so its root is used.
control_group_parent() {
    local own
    if [[ -e /sys/fs/cgroup/cpu/cpu.shares ]]; then
        own=$(sed -n -E 's/^[0-9]+:([^:]*,)?cpu(,[^:]*)?:(.*)$/\3/p' /proc/self/cgroup)
        [[ -d /sys/fs/cgroup/cpu$own ]] || own=
        printf '/sys/fs/cgroup/cpu%s\n' "${own%/}"
    elif grep -qsw cpu /sys/fs/cgroup/cgroup.subtree_control; then
        echo /sys/fs/cgroup
    else
        return 1
    fi
}

# Creates the node's group, delegates it to the cluster's owner, and moves the calling shell into it. Fails if that is not possible.
enter_control_group() {
    local parent group
    [[ $EUID -eq 0 ]] && parent=$(control_group_parent) && [[ -w $parent ]] || return 1
    group=$parent/$(control_group_name "$1")
    mkdir -p "$group/agent" && chown -R "$owner" "$group/agent" && chown "$owner" "$group" "$group/cgroup.procs" || return 1
    [[ ! -e $group/cgroup.subtree_control ]] || chown "$owner" "$group/cgroup.subtree_control" || return 1
    echo "$BASHPID" >"$group/agent/cgroup.procs"
}

# Removes the group of a node whose processes have been killed. The kernel refuses while a thread is still exiting.
remove_control_group() {
    local top=/sys/fs/cgroup group attempt
    [[ $EUID -eq 0 && -d $top ]] || return 0
    [[ ! -e $top/cpu/cpu.shares ]] || top=$top/cpu
    while read -r group; do
        for ((attempt = 0; attempt < 40; attempt++)); do
            find "$group" -depth -type d -delete 2>/dev/null || true
            [[ -d $group ]] || continue 2
            sleep 0.05
        done
        say "control group $group still has processes and was not removed"
    done < <(find "$top/" -ignore_readdir_race -type d -name "$(control_group_name "$1")" 2>/dev/null)
}
