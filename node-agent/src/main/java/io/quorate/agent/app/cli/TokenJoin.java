package io.quorate.agent.app.cli;

import io.quorate.agent.app.bootstrap.JoinClient;
import io.quorate.agent.app.bootstrap.JoinOffer;
import io.quorate.agent.app.bootstrap.JoinRefusal;
import io.quorate.agent.app.bootstrap.SetupState;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.JoiningHost;
import io.quorate.agent.config.NodeFile;
import io.quorate.agent.config.SecretFiles;
import io.quorate.agent.config.SharedSettings;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.pki.JoinToken;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Sets up a machine as a cluster node using only a join token. Nothing is written until all checks that can be made in
 * advance have passed.
 */
final class TokenJoin {
    private final CliContext context;
    private final PathOptions paths;
    private final HttpOptions http;
    private final Map<String, String> settings;
    private final Path file;
    private final ScriptOptions script;
    private final PrintWriter out;
    private final PrintWriter err;

    /**
     * Creates the join procedure.
     *
     * @param file the agent configuration file, which may already exist
     */
    TokenJoin(
            CliContext context,
            PathOptions paths,
            HttpOptions http,
            boolean adopts,
            Path file,
            ScriptOptions script,
            PrintWriter err) {
        this.context = context;
        this.paths = paths;
        this.http = http;
        this.settings = new TreeMap<>(http.settings());
        if (adopts) {
            settings.put("postgres.adopt", "true");
        }
        this.file = file;
        this.script = script;
        this.out = script.messages();
        this.err = err;
    }

    AgentExit run(Address member, JoinToken joinToken, FirstClone clone)
            throws JoinRefusal, IdentityException, IOException, InterruptedException {
        try {
            if (script.isRepeatable() && Files.exists(file)) {
                AgentConfig existing = ConfigFile.readForNewNode(file, Optional.empty(), context.environment())
                        .config();
                SetupState state = SetupState.of(existing, joinToken.incarnation());
                if (state != SetupState.MISSING) {
                    requireSameNode(existing, joinToken);
                    script.printUnchanged(existing, state);
                    return AgentExit.OK;
                }
            }
            JoinOffer offer = JoinClient.request(joinToken, member);
            NodeFile.Locations locations = paths.at(file, offer.self());
            SharedSettings shared = SharedSettings.select(
                    offer.settings(), new JoiningHost(offer.self(), offer.source(), offer.members(), locations.host()));
            NodeFile wanted = new NodeFile(
                    offer.cluster(),
                    offer.self().id(),
                    offer.members(),
                    shared.values(),
                    locations,
                    settings,
                    offer.notLoadBalanced());
            NodeFilePlan plan = NodeFilePlan.of(file, wanted, offer.settings(), context.environment());
            AgentConfig node = plan.config();
            if (offer.isBootstrap()) {
                plan.requireMembers(offer.members());
            }
            offer.check(node);
            Map<String, byte[]> secrets = secrets(offer, node.directories().secrets());
            List<String> obstacles = plan.isNew() ? context.newNodeChecks().apply(node, file) : List.of();
            if (!obstacles.isEmpty()) {
                obstacles.forEach(err::println);
                err.println("cannot join: this machine failed the checks above for node " + node.node() + " ("
                        + member(offer) + "). Nothing was changed");
                return AgentExit.PRECONDITION;
            }
            NewSecrets directory = NewSecrets.in(node.directories().secrets(), "--secrets");
            for (Map.Entry<String, byte[]> secret : secrets.entrySet()) {
                out.println(directory.store(secret.getKey(), secret.getValue()));
            }
            offer.apply(node);
            clone.store(node);
            out.println(plan.write());
            report(offer, shared, plan);
            out.println(node.node() + " is ready to join cluster " + node.cluster() + ": start its agent");
            script.printJoined(node);
            return AgentExit.OK;
        } catch (ConfigException e) {
            e.problems().forEach(err::println);
            return AgentExit.CONFIGURATION;
        } catch (NewSecrets.RefusedException e) {
            err.println("cannot join: " + e.getMessage());
            return AgentExit.PRECONDITION;
        }
    }

    /** Compares the token with the local files, because the cluster refuses a token that has been used. */
    private static void requireSameNode(AgentConfig existing, JoinToken token)
            throws IdentityException, NewSecrets.RefusedException {
        String conflict = "this machine is node " + existing.node() + " of cluster " + existing.cluster()
                + ", but the join token is for ";
        if (!existing.node().equals(token.node())) {
            throw new NewSecrets.RefusedException(conflict + "node " + token.node() + ". Nothing was changed");
        }
        Path secrets = existing.directories().secrets();
        if (!CertificateAuthority.existsIn(secrets)
                || !CertificateAuthority.read(secrets).isNamedBy(token)) {
            throw new NewSecrets.RefusedException(
                    conflict + "a cluster with another certificate authority. Nothing was changed");
        }
    }

    /** Prints which settings were copied, and warns about those that need the operator's attention. */
    private void report(JoinOffer offer, SharedSettings shared, NodeFilePlan plan) {
        AgentConfig node = plan.config();
        shared.report(node).forEach(out::println);
        List<String> warnings = new ArrayList<>(shared.warnings(node));
        warnings.addAll(plan.machineWarnings());
        warnings.addAll(http.warnings(node));
        String compare = ": compare " + file + " with the file of ";
        if (offer.source().isEmpty()) {
            warnings.add(
                    "the cluster's agent is an older version, which does not send listen addresses, hooks or timeouts"
                            + compare + "another node");
        } else if (offer.lacksPostgresSettings()) {
            warnings.add("only a witness sent its settings, so no postgres setting or hook was copied" + compare
                    + "a data node");
        }
        if (offer.notLoadBalanced().contains(node.node())) {
            if (node.notLoadBalanced().contains(node.node())) {
                out.println(node.node() + " has load_balance: false, so it fails the health checks for standbys");
            } else {
                warnings.add(
                        "peers has load_balance: false for " + node.node() + " on the other nodes, but not in " + file);
            }
        }
        warnings.forEach(warning -> err.println("warning: " + warning));
    }

    private static String member(JoinOffer offer) {
        return "advertised to the other nodes as " + offer.self().apiAddress();
    }

    /**
     * Returns the secrets in the order in which they must be written. The CA certificate comes last, because its
     * presence marks the certificate authority as complete.
     */
    private static Map<String, byte[]> secrets(JoinOffer offer, Path directory)
            throws JoinRefusal, IOException, NewSecrets.RefusedException {
        Map<String, byte[]> secrets = new LinkedHashMap<>();
        for (String name : Stream.concat(
                        SecretFiles.NAMES.stream(),
                        Stream.of(CertificateAuthority.KEY, CertificateAuthority.CERTIFICATES))
                .toList()) {
            byte[] content = offer.secret(name);
            NewSecrets.requireSame(directory.resolve(name), content);
            secrets.put(name, content);
        }
        return secrets;
    }
}
