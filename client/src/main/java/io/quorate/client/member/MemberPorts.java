package io.quorate.client.member;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberStatus;
import java.util.List;
import java.util.function.Function;

/** The ports for a new member: those of the existing members if all use the same, and otherwise the defaults. */
record MemberPorts(String raftPort, String apiPort, String postgresPort) {
    static MemberPorts of(ClusterStatus status) {
        return new MemberPorts(
                port(status, Member::getRaftAddress, "7400"),
                port(status, Member::getApiAddress, "7401"),
                port(status, Member::getPostgresAddress, "5432"));
    }

    private static String port(ClusterStatus status, Function<Member, String> address, String defaultPort) {
        List<String> ports = status.getMembersList().stream()
                .map(MemberStatus::getMember)
                .map(address)
                .filter(text -> !text.isEmpty())
                .map(text -> text.substring(text.lastIndexOf(':') + 1))
                .distinct()
                .toList();
        return ports.size() == 1 ? ports.get(0) : defaultPort;
    }

    String raft(String host) {
        return at(host, raftPort);
    }

    String api(String host) {
        return at(host, apiPort);
    }

    String postgres(String host) {
        return at(host, postgresPort);
    }

    private static String at(String host, String port) {
        boolean isBareIpv6 = host.indexOf(':') >= 0 && !host.startsWith("[");
        return (isBareIpv6 ? "[" + host + "]" : host) + ":" + port;
    }
}
