package io.quorate.agent.config;

import io.quorate.consensus.model.Member;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Optional;

/**
 * The position of a joining node in its cluster, which determines how the listen addresses of an existing node are
 * adapted to it.
 *
 * @param source the node whose settings are copied; empty if its agent is too old to identify itself
 * @param members all members, including the joining node
 * @param listenHost the host on which the joining node listens, if it differs from the one that the other nodes use
 */
public record JoiningHost(Member self, Optional<Member> source, List<Member> members, Optional<String> listenHost) {
    public JoiningHost {
        members = List.copyOf(members);
    }

    /** Reports that a value cannot be used on the joining host. The message gives the reason. */
    static final class UnsuitableException extends Exception {
        private static final long serialVersionUID = 1L;

        UnsuitableException(String reason) {
            super(reason);
        }
    }

    /** Returns the other members that run on this host. */
    List<Member> neighbors() {
        return members.stream()
                .filter(member -> !member.id().equals(self.id()))
                .filter(member -> api(member).host().equals(api(self).host()) || isLocal(api(member)))
                .toList();
    }

    /**
     * Returns the joining node's equivalent of an address on which the source listens. The result is never reachable
     * from a network from which the original is not.
     */
    Address adapt(Setting<?> setting, Address offered) throws UnsuitableException {
        Member from =
                source.orElseThrow(() -> new UnsuitableException("the node that uses " + offered + " is unknown"));
        Optional<Address> advertised = advertised(setting, from);
        if (advertised.filter(address -> address.port() != offered.port()).isPresent()) {
            throw new UnsuitableException(offered + " depends on the port mapping of " + from.id());
        }
        boolean isOwn = isSameHost(offered, advertised.orElse(api(from)));
        if (!isOwn && !offered.isWildcard() && !offered.isLoopback()) {
            throw new UnsuitableException(offered + " is specific to the host of " + from.id() + hint(setting));
        }
        Address adapted = addressFor(self, setting, offered, isOwn);
        if (isOwn && !offered.isLoopback() && listenHost.isPresent()) {
            adapted = new Address(listenHost.get(), adapted.port());
        }
        for (Member neighbor : neighbors()) {
            if (mayUse(neighbor, setting) && adapted.collidesWith(addressFor(neighbor, setting, offered, isOwn))) {
                throw new UnsuitableException(adapted + " would conflict with " + neighbor.id()
                        + ", which also runs on this host" + hint(setting));
            }
        }
        return adapted;
    }

    private static String hint(Setting<?> setting) {
        return ": set " + setting.path() + " in this node's configuration file";
    }

    private static Address addressFor(Member member, Setting<?> setting, Address offered, boolean isOwn) {
        Address own = advertised(setting, member).orElse(api(member).withPort(offered.port()));
        boolean isReplaced = isOwn && (!offered.isLoopback() || own.isLoopback());
        return isReplaced ? own : offered.withPort(own.port());
    }

    /**
     * Returns true if a node on this host may use the listener. While a cluster is being created, a port that is not in
     * the member list goes to the first node of each host, in whichever order the nodes join.
     */
    private boolean mayUse(Member neighbor, Setting<?> setting) {
        if (setting.equals(Schema.POSTGRES_LISTEN)) {
            return neighbor.isData();
        }
        return advertised(setting, neighbor).isPresent()
                || self.raftIncarnation() != Member.FIRST_INCARNATION
                || source.equals(Optional.of(neighbor))
                || members.indexOf(neighbor) < members.indexOf(self);
    }

    /** Returns the address at which the other nodes reach a listener, or empty if the member list does not have it. */
    private static Optional<Address> advertised(Setting<?> setting, Member member) {
        if (setting.equals(Schema.LISTEN_RAFT)) {
            return Optional.of(Address.parse(member.raftAddress()));
        }
        if (setting.equals(Schema.POSTGRES_LISTEN) && member.isData()) {
            return Optional.of(Address.parse(member.postgresAddress()));
        }
        return setting.equals(Schema.LISTEN_API) ? Optional.of(api(member)) : Optional.empty();
    }

    private static Address api(Member member) {
        return Address.parse(member.apiAddress());
    }

    private static boolean isSameHost(Address one, Address other) {
        return one.host().equals(other.host())
                || (!one.isWildcard()
                        && resolve(one).isPresent()
                        && resolve(one).equals(resolve(other)));
    }

    private static boolean isLocal(Address address) {
        Optional<InetAddress> resolved = resolve(address);
        try {
            return resolved.isPresent()
                    && (resolved.get().isLoopbackAddress()
                            || NetworkInterface.getByInetAddress(resolved.get()) != null);
        } catch (SocketException e) {
            // Assuming a shared host is the safe choice: a listener is then reported as not copied.
            return true;
        }
    }

    private static Optional<InetAddress> resolve(Address address) {
        InetSocketAddress socket = address.toSocketAddress();
        return socket.isUnresolved() ? Optional.empty() : Optional.of(socket.getAddress());
    }
}
