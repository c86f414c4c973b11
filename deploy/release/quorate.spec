# The script "build" unpacks the Debian packages into the source directory. Each scriptlet below includes one of their maintainer
# scripts, and sets the arguments that dpkg would pass.

# The files are packaged unchanged. They include a native library for each architecture, and jars that are already compressed.
%global __os_install_post %{nil}
%global _binaries_in_noarch_packages_terminate_build 0
%global _build_id_links none
%global _binary_payload w1.gzdio
%global _buildhost localhost

# dnf shows the output of a scriptlet only after it has exited. Progress reports therefore go to the terminal or pipe of dnf's own errors.
%global show_progress if [ -c /proc/$PPID/fd/2 ] || [ -p /proc/$PPID/fd/2 ]; then command exec >/proc/$PPID/fd/2 && echo; fi

Name: quorate-agent
Version: %{quorate_version}
Release: 1
Summary: High availability for PostgreSQL
License: Unspecified
BuildArch: noarch
AutoReqProv: no
Requires: clusterctl = %{version}-%{release}
Requires(pre): shadow-utils
Requires(post): coreutils

%description
Runs next to each PostgreSQL server, ensures that exactly one server accepts
writes, and promotes a standby when the primary fails. Install PostgreSQL
separately. A witness node only votes and does not need it.

%package -n clusterctl
Summary: Command-line client for Quorate PostgreSQL clusters
AutoReqProv: no
Requires: java-25-headless
Requires: bash, coreutils, findutils, grep, sed, util-linux
Requires(post): coreutils

%description -n clusterctl
Shows cluster status, performs switchovers, and manages settings and members.
It is required on every node and can be installed on any other machine.

%install
mkdir -p %{buildroot}/etc/dnf/protected.d
cp -a %{_sourcedir}/quorate-agent/usr %{_sourcedir}/clusterctl/usr %{_sourcedir}/clusterctl/etc %{buildroot}
# Unlike apt, dnf continues when a scriptlet refuses a removal, and would remove Java from a running node.
echo quorate-agent >%{buildroot}/etc/dnf/protected.d/quorate-agent.conf

%files -f %{_sourcedir}/quorate-agent.files
%config(noreplace) /etc/dnf/protected.d/quorate-agent.conf

%files -n clusterctl -f %{_sourcedir}/clusterctl.files
%config(noreplace) /etc/needrestart/conf.d/quorate.conf

%pre
# PostgreSQL's RPM packages create the same account. They may be installed later, or never on a witness.
set -e
getent group postgres >/dev/null || groupadd --system --force --gid 26 postgres
getent passwd 26 >/dev/null && set -- || set -- --uid 26
getent passwd postgres >/dev/null ||
    useradd --system "$@" --gid postgres --home-dir /var/lib/pgsql --shell /bin/bash --comment "PostgreSQL Server" postgres

%post
is_rpm=yes
[ "$1" = 1 ] && set -- configure || set -- configure previous
%include %{_sourcedir}/quorate-agent.scripts/postinst

%transfiletriggerin -- /usr/lib/jvm
%{show_progress}
set -- triggered
%include %{_sourcedir}/quorate-agent.scripts/postinst

%preun
[ "$1" = 0 ] && set -- remove || set -- upgrade
%include %{_sourcedir}/quorate-agent.scripts/prerm

%postun
[ "$1" = 0 ] || exit 0
for action in remove purge; do
set -- "$action"
%include %{_sourcedir}/quorate-agent.scripts/postrm
done

%post -n clusterctl
is_rpm=yes
[ "$1" = 1 ] && set -- configure || set -- configure previous
%include %{_sourcedir}/clusterctl.scripts/postinst

%transfiletriggerin -n clusterctl -- /usr/lib/jvm
%{show_progress}
set -- triggered
%include %{_sourcedir}/clusterctl.scripts/postinst

%preun -n clusterctl
[ "$1" = 0 ] || exit 0
# rpm gets here even if quorate-agent has refused its removal.
if [ -e /usr/lib/quorate/bin/quorate-agent ]; then
    echo "clusterctl: cannot remove the package while quorate-agent is installed" >&2
    exit 1
fi
set -- remove
%include %{_sourcedir}/clusterctl.scripts/prerm
