package io.quorate.agent.cli;

import io.quorate.agent.bootstrap.JoinOffer;
import io.quorate.agent.bootstrap.JoinQuestion;
import io.quorate.agent.bootstrap.JoinRefusal;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.NodeFile;
import io.quorate.agent.config.SecretFiles;
import io.quorate.agent.pki.Authority;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.pki.Invitation;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Makes a node of a machine that has nothing but an invitation. Nothing is written before all that can be known beforehand is right. */
final class InvitedJoin {
    private final Surroundings surroundings;
    private final PlacesOptions places;
    private final Path file;
    private final PrintWriter out;
    private final PrintWriter err;

    /** @param file of the agent, which may be there */
    InvitedJoin(Surroundings surroundings, PlacesOptions places, Path file, PrintWriter out, PrintWriter err) {
        this.surroundings = surroundings;
        this.places = places;
        this.file = file;
        this.out = out;
        this.err = err;
    }

    AgentExit run(Address member, Invitation invitation)
            throws JoinRefusal, IdentityException, IOException, InterruptedException {
        JoinOffer offer = JoinQuestion.ask(invitation, member);
        try {
            NodeFile wanted = new NodeFile(
                    offer.cluster(),
                    offer.self().id(),
                    offer.members(),
                    offer.settings(),
                    places.at(file, offer.self()));
            NodeFilePlan plan = NodeFilePlan.of(file, wanted, surroundings.environment());
            AgentConfig node = plan.config();
            if (offer.isFounding()) {
                plan.requireMembers(offer.members());
            }
            offer.check(node);
            Map<String, byte[]> secrets = secrets(offer, node.directories().secrets());
            List<String> obstacles = plan.isNew() ? surroundings.newNodeChecks().apply(node, file) : List.of();
            if (!obstacles.isEmpty()) {
                obstacles.forEach(err::println);
                err.println("cannot join: this machine cannot be " + node.node() + " (" + member(offer)
                        + "), see above. Nothing was changed");
                return AgentExit.PRECONDITION;
            }
            NewSecrets directory = NewSecrets.in(node.directories().secrets(), "--secrets");
            for (Map.Entry<String, byte[]> secret : secrets.entrySet()) {
                out.println(directory.take(secret.getKey(), secret.getValue()));
            }
            offer.take(node);
            out.println(plan.write());
            out.println(node.node() + " may join cluster " + node.cluster() + ": start its agent");
            return AgentExit.OK;
        } catch (ConfigException e) {
            e.problems().forEach(err::println);
            return AgentExit.CONFIGURATION;
        } catch (NewSecrets.RefusedException e) {
            err.println("cannot join: " + e.getMessage());
            return AgentExit.PRECONDITION;
        }
    }

    private static String member(JoinOffer offer) {
        return "for the others at " + offer.self().apiAddress();
    }

    /** In the order in which they are written: with the authority's certificates it is there. */
    private static Map<String, byte[]> secrets(JoinOffer offer, Path directory)
            throws JoinRefusal, IOException, NewSecrets.RefusedException {
        Map<String, byte[]> secrets = new LinkedHashMap<>();
        for (String name : Stream.concat(SecretFiles.NAMES.stream(), Stream.of(Authority.KEY, Authority.CERTIFICATES))
                .toList()) {
            byte[] content = offer.secret(name);
            NewSecrets.requireSame(directory.resolve(name), content);
            secrets.put(name, content);
        }
        return secrets;
    }
}
