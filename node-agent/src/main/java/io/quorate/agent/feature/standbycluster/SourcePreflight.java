package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.StartChecks;
import io.quorate.agent.core.decision.standbycluster.SourceHost;
import io.quorate.agent.core.decision.standbycluster.SourceHost.Known;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin.ClearText;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Checks a source before the first node of its standby cluster is set up. */
public final class SourcePreflight {
    private SourcePreflight() {}

    /** Returns the reasons why this node could not follow the source. */
    public static List<String> refusals(AgentConfig node, Source source, String password)
            throws IOException, InterruptedException {
        try (SourceProbe probe = new SourceProbe(source, password, SourceCheck.TIMEOUT)) {
            return refusals(node, probe);
        } catch (SQLException e) {
            return List.of("could not read the roles of the source: " + FailureText.of(e));
        }
    }

    private static List<String> refusals(AgentConfig node, SourceProbe probe)
            throws IOException, SQLException, InterruptedException {
        List<SourceHost> hosts = probe.ask(List.of(), true);
        List<Known> known = hosts.stream()
                .filter(Known.class::isInstance)
                .map(Known.class::cast)
                .toList();
        Optional<Known> live =
                known.stream().filter(host -> host.server().isLive()).findFirst();
        if (live.isEmpty()) {
            return List.of("no source host has answered as a primary or as a streaming standby: "
                    + hosts.stream().map(SourceHost::describe).collect(Collectors.joining("; "))
                    + ". 'quorate-agent adopt-check --source' shows what the source needs");
        }
        Map<String, Long> systems = new TreeMap<>();
        known.forEach(host -> systems.put(host.server().address(), host.systemIdentifier()));
        node.postgres()
                .ifPresent(postgres -> DataDirectoryProbe.systemIdentifier(new ServerFiles(
                                postgres.data(), node.directories().postgres()))
                        .ifPresent(system -> systems.put(postgres.data().toString(), system)));
        systems.values().removeIf(system -> system == live.get().systemIdentifier());
        List<String> refusals = new ArrayList<>();
        systems.forEach((where, system) -> refusals.add(where + " has the system identifier "
                + Long.toUnsignedString(system) + ", but " + live.get().server().address() + " has "
                + Long.toUnsignedString(live.get().systemIdentifier())));
        refusals.addAll(versionRefusals(
                live.get().majorVersion(), node.postgres().flatMap(AgentConfig.PostgresConfig::binaries)));
        SourceSuperusers.of(probe.session(live.get().server().address()))
                .refusal(node.postgres()
                        .map(AgentConfig.PostgresConfig::superuser)
                        .orElse(SourceSuperusers.DEFAULT))
                .map(refusal -> refusal + (node.postgres().isEmpty() ? "; run 'init' on a data node" : ""))
                .ifPresent(refusals::add);
        return List.copyOf(refusals);
    }

    /** Returns the source's superuser if it has none of the configured name. {@link #refusals} reports a source that does not answer. */
    public static Optional<String> otherSuperuser(String configured, Source source, String password) {
        try (SourceProbe probe = new SourceProbe(source, password, SourceCheck.TIMEOUT)) {
            for (String host : source.hosts()) {
                try {
                    return SourceSuperusers.of(probe.session(host)).replacementFor(configured);
                } catch (SQLException unavailable) {
                    // All hosts have the same roles, so the next one is asked.
                }
            }
        }
        return Optional.empty();
    }

    /** Returns true if the hosts that accept a login also do so with TLS and channel binding. */
    public static boolean supportsTls(Source source, String password) throws InterruptedException {
        long withTls = logins(source.requiringTls(), password);
        return withTls > 0 && (withTls == source.hosts().size() || withTls >= logins(source, password));
    }

    private static long logins(Source source, String password) throws InterruptedException {
        try (SourceProbe probe = new SourceProbe(source, password)) {
            return probe.ask(List.of(), false).stream()
                    .filter(Known.class::isInstance)
                    .count();
        }
    }

    /** Returns what the operator must know about the protection that these options give. */
    public static List<String> warnings(Source source) {
        List<String> warnings = new ArrayList<>();
        if (!source.requiresTls() && source.login().clearText() == ClearText.UNSPECIFIED) {
            warnings.add(
                    "any server at a source's address can ask for the password in clear text: use sslmode=require in --source, or allow_cleartext=false once all agents are upgraded");
        } else if (!source.requiresTls()) {
            warnings.add(
                    "connections to the source do not require TLS. Before PostgreSQL "
                            + UpstreamConfig.FIRST_WITH_REQUIRE_AUTH
                            + ", the WAL receiver then sends the password in clear text to any server at a source's address that asks for it: use sslmode=require or verify-full in --source");
        }
        if (!source.login().certificate().isEmpty()) {
            warnings.add(
                    "this cluster's nodes accept " + UpstreamConfig.REPLICATION_ROLE
                            + " from any address with its password, without a client certificate: restrict their port with a firewall");
        }
        return warnings;
    }

    static List<String> versionRefusals(int major, Optional<Path> programs) throws IOException, InterruptedException {
        List<String> refusals = new ArrayList<>();
        MajorVersions.refusal(Integer.toString(major)).ifPresent(refusals::add);

        if (programs.isPresent()) {
            String local = StartChecks.versionOf(programs.get().resolve("postgres"));
            if (!local.matches(major + "(\\D.*)?")) {
                refusals.add("the source runs PostgreSQL " + major + ", but " + programs.get() + " has version " + local
                        + ": install the same major version, and put its programs first in PATH");
            }
        }
        return refusals;
    }
}
