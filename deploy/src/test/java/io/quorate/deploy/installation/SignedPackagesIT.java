package io.quorate.deploy.installation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds a release from the packages of this build, and uses it with apt, dnf and rpm. It needs root, and Maven's profile {@code sbom}. */
@Tag("slow")
@Tag("installation")
@Requires(
        namespaces = true,
        tools = {"apt-utils", "createrepo-c", "dnf", "gnupg", "jq", "rpm", "tini"})
class SignedPackagesIT {

    private static final String VERSION = System.getProperty("quorate.version");
    private static final String BUILD = "\"$deploy/release/build\" --key builder --output root/release --packages ";

    /** Runs a script in a system with an almost empty /etc and a copy-on-write view of this machine's /usr. */
    private static final String CHROOT = """
        mount -t overlay -o lowerdir=/usr,upperdir=upper,workdir=work overlay root/usr
        mount -t proc proc root/proc
        mount --rbind /dev root/dev
        ip link set lo up
        exec chroot root env -i HOME=/root PATH=/usr/sbin:/usr/bin bash -euo pipefail -c "$0"
        """;

    private static final String CREATE_ROOT = """
        mkdir -p upper work root/{usr,proc,dev,run,root,var/lib,etc/yum.repos.d}
        mkdir -m 1777 root/tmp root/var/tmp
        ln -s usr/{bin,sbin,lib,lib64} root
        cp -a /etc/{alternatives,java*,login.defs} root/etc
        echo root:x:0:0::/root:/bin/bash >root/etc/passwd
        echo root:x:0: >root/etc/group
        echo "127.0.0.1 localhost $HOSTNAME" >root/etc/hosts
        printf '%s\\n' [quorate] baseurl=file:///release/rpm gpgkey=file:///release/quorate.asc gpgcheck=1 repo_gpgcheck=1 \\
            >root/etc/yum.repos.d/quorate.repo
        """;

    /** Moves PostgreSQL's programs and libraries to PGDG's directories, and registers the other programs with rpm. */
    private static final String IMITATE_RHEL = """
        for version in $(ls /usr/lib/postgresql); do
            mkdir "/usr/pgsql-$version"
            mv "/usr/lib/postgresql/$version"/* "/usr/pgsql-$version"
        done
        rm -f /usr/bin/dpkg* /usr/sbin/adduser
        ln -sf bash /usr/bin/sh
        cat >system.spec <<END
        Name: system
        Version: 1
        Release: 1
        Summary: system
        License: none
        Provides: /bin/sh bash coreutils findutils grep sed util-linux shadow-utils java-25-headless
        %description
        %files
        %ghost /usr/lib/jvm/jre
        END
        rpmbuild -bb system.spec
        rpm --install /root/rpmbuild/RPMS/*/*.rpm
        """;

    private static final String APT = """
        rm -rf apt; mkdir -p apt/{etc/apt,var/lib/apt/lists,var/cache/apt}
        echo "deb [signed-by=$PWD/root/release/quorate.asc] copy:$PWD/root/release/apt ./" >apt/etc/apt/sources.list
        cd apt
        printf 'Dir "%s"; APT::Sandbox::User root;' "$PWD" >config
        export APT_CONFIG=$PWD/config
        apt-get update --error-on=any
        apt-get download quorate-agent clusterctl
        """;

    private static final String DNF = "dnf --releasever=9 --assumeyes --refresh ";

    @TempDir
    Path directory;

    @Test
    void a_release_is_verified_installed_upgraded_and_removed() {
        succeed(run("mkdir -m 700 keys; gpg --batch --passphrase '' --quick-generate-key builder rsa2048 sign never"));
        succeed(run(BUILD + "\"$deploy/target\""));
        checkFiles();
        checkRefusals();
        succeed(run(CREATE_ROOT));
        succeed(inRoot(IMITATE_RHEL));
        install();
        upgrade();
        remove();
    }

    private void checkFiles() {
        assertThat(succeed(
                        run("cd root/release; gpg --verify SHA256SUMS.asc SHA256SUMS; sha256sum --check SHA256SUMS")))
                .contains(".tar.gz: OK", ".cdx.json: OK", "_all.deb: OK", ".noarch.rpm: OK");
        assertThat(succeed(
                                run(
                                        "jq -r '.metadata.component.version, (.components[] | select(.scope == \"required\") | .name)' root/release/*.json"))
                        .lines())
                .contains(VERSION, "node-agent", "ratis-server", "postgresql")
                .doesNotContain("assertj-core", "checker-qual");
        succeed(run(APT));
        fail(run("sed -i s/Label:.*/Label:changed/ root/release/apt/InRelease;" + APT), 100, "is not signed");
    }

    private void checkRefusals() {
        fail(run(BUILD + "\"$deploy/target\""), 2, "a directory without version " + VERSION);
        fail(run(BUILD + ". --key unknown"), 2, "invalid value \"unknown\" for --key");
        fail(run(BUILD + ". --output keys"), 2, "expected an empty directory");
        fail(run(BUILD + "."), 2, "exactly one quorate-VERSION.tar.gz");
        // The RPM packages take their version from these file names.
        succeed(
                run(
                        "mkdir next; cd root/release; for file in *.deb *.tar.gz; do ln $file ../../next/${file/$version/$version.1}; done"));
        fail(
                run("jq 'del(.components[] | select(.name == \"picocli\"))' root/release/*.json >next/bom.json;" + BUILD
                        + "next"),
                1,
                "missing libraries: picocli");
    }

    private void install() {
        assertThat(succeed(inRoot(DNF + "install quorate-agent"))).doesNotContain("scriptlet failed", "could not");
        assertThat(succeed(inRoot("getent passwd postgres; stat -c '%U %a' /etc/quorate; clusterctl --version")))
                .contains(":26:26:", ":/var/lib/pgsql:", "postgres 750", VERSION);
        // The agent's class data archive exists only if it has run a cluster with the programs in /usr/pgsql-NN.
        succeed(
                inRoot(
                        "ls /usr/lib/quorate/lib/{agent,clusterctl}-java*.jsa /usr/lib/systemd/system/quorate-agent{,@}.service"));
    }

    private void upgrade() {
        succeed(run("cp root/release/*.json next/bom.json;" + BUILD + "next"));
        succeed(inRoot("""
    mkdir -p /run/systemd/system
    cat >/usr/bin/systemctl <<'END'
    #!/bin/sh
    case $* in
        list-units*) echo 'quorate-agent@sales.service loaded active running' ;;
        is-active*@sales) echo active ;;
    esac
    END
    chmod +x /usr/bin/systemctl
    """));

        assertThat(succeed(inRoot(DNF + "upgrade")))
                .contains("previous version: quorate-agent@sales.service")
                .doesNotContain("scriptlet failed", "could not");
        succeed(
                inRoot(
                        "rpm --verify quorate-agent clusterctl; ls /etc/quorate /usr/lib/quorate/lib/{agent,clusterctl}-java*.jsa"));
        assertThat(succeed(inRoot(DNF + "repoquery quorate-agent"))).contains(VERSION + "-1", VERSION + ".1-1");
    }

    private void remove() {
        String erase = "rpm --erase quorate-agent clusterctl";
        fail(inRoot(DNF + "remove quorate-agent"), 1, "protected packages");
        assertThat(inRoot(erase).stderr()).contains("systemctl stop quorate-agent@sales");
        succeed(inRoot("rpm --verify quorate-agent clusterctl"));

        succeed(inRoot("ln -sf true /usr/bin/systemctl; touch /var/lib/quorate/data;" + erase));
        succeed(inRoot("test ! -e /usr/lib/quorate; test -e /var/lib/quorate/data"));
    }

    private ProgramRun inRoot(String script) {
        return run(CHROOT, script);
    }

    /** Runs a script without a network. The PID namespace ends what it leaves running, such as gpg-agent. */
    private ProgramRun run(String script, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                "unshare",
                "--net",
                "--pid",
                "--kill-child",
                "--mount-proc",
                "--wd=" + directory,
                "tini",
                "--",
                "bash",
                "-euo",
                "pipefail",
                "-c",
                script));
        command.addAll(List.of(arguments));
        return ProgramRun.of(
                Map.of(
                        "GNUPGHOME",
                        directory.resolve("keys").toString(),
                        "deploy",
                        LocalCluster.SCRIPTS.resolveSibling("").toString(),
                        "version",
                        VERSION),
                Duration.ofMinutes(8),
                command);
    }

    private static String succeed(ProgramRun run) {
        assertThat(run.exitCode()).as(run.output()).isZero();
        return run.output();
    }

    private static void fail(ProgramRun run, int exitCode, String message) {
        assertThat(run.output()).contains(message);
        assertThat(run.exitCode()).isEqualTo(exitCode);
    }
}
