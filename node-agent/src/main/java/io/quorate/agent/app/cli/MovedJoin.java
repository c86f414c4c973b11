package io.quorate.agent.app.cli;

import io.quorate.agent.app.bootstrap.JoinClient;
import io.quorate.agent.app.bootstrap.JoinPreparation;
import io.quorate.agent.app.bootstrap.JoinRefusal;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AddressEdit;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.network.transport.LocalTransport;
import io.quorate.agent.pki.IdentityException;
import io.quorate.consensus.model.Member;
import io.quorate.proto.v1.JoinReply;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Prepares a node for its first start after {@code clusterctl member move}. The node needs no join token, because it still has
 * its secrets. Nothing is changed until the coordinator has confirmed the move, and an interrupted run can be repeated.
 *
 * @param file the agent configuration file
 */
record MovedJoin(CliContext context, Path file, PrintWriter out, PrintWriter err) {
    AgentExit run(AgentConfig before, List<Address> members, FirstClone clone)
            throws JoinRefusal, IdentityException, IOException {
        JoinPreparation preparation = new JoinPreparation(before);
        preparation.requireStopped();
        if (Files.notExists(before.directories().state())) {
            throw new JoinRefusal("state directory " + before.directories().state()
                    + " does not exist: copy it from the previous machine, or join with the command that 'clusterctl member invite "
                    + before.node() + "' prints");
        }
        JoinReply reply = new JoinClient(
                        before.cluster(),
                        before.node().name(),
                        members,
                        LocalTransport.of(before, false).connections())
                .request();
        Member member = preparation.requireMoved(reply);
        AddressEdit edit;
        try {
            edit = AddressEdit.of(file, context.environment(), before, List.of(member));
        } catch (ConfigException e) {
            e.problems().forEach(err::println);
            return AgentExit.CONFIGURATION;
        }
        Optional<String> outdated = LocalTransport.outdatedCertificate(edit.config());
        if (outdated.isPresent()) {
            throw new JoinRefusal(outdated.get() + ", and repeat this command");
        }
        // A server that has outlived its agent would keep its old address and its old standby name.
        if (!context.dataDirectories().killServer(before)) {
            err.println("could not kill PostgreSQL on " + before.node() + ": stop the server manually first");
            return AgentExit.PRECONDITION;
        }
        edit.write().ifPresent(out::println);
        new JoinPreparation(edit.config()).storeAfterMove(reply, members);
        clone.store(edit.config());
        out.println(member.id() + " is ready to rejoin cluster " + before.cluster() + " at " + member.apiAddress()
                + ": start its agent");
        return AgentExit.OK;
    }
}
