package io.quorate.agent.app.cli;

import io.quorate.agent.config.Address;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** A node and its host as given on the command line, such as {@code n1=db1}. */
record NamedHost(NodeId node, String host) {
    static final int RAFT_PORT = 7400;
    static final int API_PORT = 7401;

    static NamedHost parse(CommandLine command, String text) {
        int equals = text.indexOf('=');
        String name = equals < 0 ? text : text.substring(0, equals);
        String host = equals < 0 ? "" : text.substring(equals + 1);
        if (!NodeId.isValid(name) || host.isEmpty()) {
            throw new ParameterException(
                    command,
                    "invalid value \"" + text
                            + "\" for NODE=HOST: expected a node name and a host, such as n1=db1, where the name is "
                            + NodeId.RULE);
        }
        try {
            var _ = address(host, API_PORT);
            return new NamedHost(new NodeId(name), host);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command, "'" + text + "': " + e.getMessage(), e);
        }
    }

    /**
     * Returns the cluster member for this node, with the given ports.
     *
     * @throws IllegalArgumentException if a port is invalid
     */
    Member member(boolean isWitness, int priority, int raftPort, int apiPort, int postgresPort) {
        return new Member(
                node,
                isWitness ? MemberKind.WITNESS : MemberKind.DATA,
                address(host, raftPort),
                address(host, apiPort),
                isWitness ? "" : address(host, postgresPort),
                priority,
                Member.FIRST_INCARNATION);
    }

    private static String address(String host, int port) {
        return Address.of(host, port).toString();
    }
}
