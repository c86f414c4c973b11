package io.quorate.common.host;

import io.quorate.common.HbaTokens;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A parsed pg_hba.conf rule. Groups, regular expressions, files and host names are not
 * resolved: they may overlap anything, and cover only an identical entry.
 *
 * @param address an address with its mask, a host name or a keyword; {@code all} for a {@code local} rule
 */
public record HbaRule(
        String type, List<String> databases, List<String> roles, String address, String method, List<String> options) {
    private static final String ALL = "all";
    private static final String HOST = "host";
    private static final String LOCAL = "local";
    private static final String REPLICATION = "replication";
    private static final String OCTET = "(?:25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])";
    private static final String IP = "(?:" + OCTET + "(?:\\." + OCTET + "){3}|\\p{XDigit}*:[\\p{XDigit}:.]+)";
    private static final Set<Set<String>> DISJOINT_TYPES = Set.of(
            Set.of("hostssl", "hostnossl"), Set.of("hostgssenc", "hostnogssenc"), Set.of("hostssl", "hostgssenc"));

    /** Parses a rule. Returns empty if it has too few fields, which the servers report. */
    public static Optional<HbaRule> parse(String line) {
        List<String> fields = HbaTokens.fields(line);
        boolean isLocal = fields.indexOf(LOCAL) == 0;
        boolean hasMask = !isLocal && fields.size() > 3 && fields.get(3).matches(IP);
        int method = isLocal ? 3 : hasMask ? 5 : 4;
        if (fields.size() <= method) {
            return Optional.empty();
        }
        return Optional.of(new HbaRule(
                fields.get(0),
                HbaTokens.tokens(fields.get(1)),
                HbaTokens.tokens(fields.get(2)),
                isLocal ? ALL : String.join("/", fields.subList(3, method)),
                fields.get(method),
                fields.subList(method + 1, fields.size())));
    }

    /** Returns the rule as a line of pg_hba.conf. */
    public String text() {
        String from = type.equals(LOCAL) ? "" : address.replaceFirst("/(?=.*[.:])", " ") + " ";
        return String.join(
                        " ",
                        type,
                        String.join(",", databases),
                        String.join(",", roles),
                        from + method,
                        String.join(" ", options))
                .strip();
    }

    /** Returns the lines without the rules that an earlier one hides completely. */
    public static List<String> reachable(List<String> lines) {
        List<HbaRule> earlier = new ArrayList<>();
        List<String> kept = new ArrayList<>();
        for (String line : lines) {
            Optional<HbaRule> rule = parse(line);
            if (rule.isEmpty() || earlier.stream().noneMatch(other -> other.covers(rule.get()))) {
                kept.add(line);
            }
            rule.ifPresent(earlier::add);
        }
        return kept;
    }

    public boolean rejects() {
        return method.equals("reject");
    }

    /** Returns true for a rule that rejects all remaining clients of the socket, of TCP or of one address family. */
    public boolean isFinalReject() {
        return rejects()
                && (type.equals(HOST) || type.equals(LOCAL))
                && Set.of(ALL, REPLICATION).containsAll(databases)
                && roles.contains(ALL)
                && (address.equals(ALL)
                        || Network.parse(address).filter(net -> net.bits == 0).isPresent());
    }

    /** Returns true if this rule certainly matches every connection that the other one matches. */
    public boolean covers(HbaRule other) {
        return (type.equals(other.type) || (type.equals(HOST) && !other.type.equals(LOCAL)))
                && other.databases.stream()
                        .allMatch(name ->
                                databases.contains(name) || (databases.contains(ALL) && !name.equals(REPLICATION)))
                && (roles.contains(ALL) || roles.containsAll(other.roles))
                && (address.equals(ALL)
                        || address.equals(other.address)
                        || Network.parse(address)
                                .flatMap(net -> Network.parse(other.address).map(net::contains))
                                .orElse(false));
    }

    /** Returns true if some connection may match both rules. */
    public boolean mayOverlap(HbaRule other) {
        return type.equals(LOCAL) == other.type.equals(LOCAL)
                && (type.equals(other.type) || !DISJOINT_TYPES.contains(Set.of(type, other.type)))
                && databases.stream().anyMatch(one -> other.databases.stream().anyMatch(two -> sameDatabase(one, two)))
                && roles.stream().anyMatch(one -> other.roles.stream().anyMatch(two -> mayBeSame(one, two)))
                && Network.parse(address)
                        .flatMap(one -> Network.parse(other.address).map(two -> one.contains(two) || two.contains(one)))
                        .orElse(true);
    }

    private static boolean sameDatabase(String one, String other) {
        return one.equals(REPLICATION) == other.equals(REPLICATION) && mayBeSame(one, other);
    }

    private static boolean mayBeSame(String one, String other) {
        String notAName = "all|sameuser|samerole|samegroup|[+@].*|\"?/.*";
        return one.matches(notAName)
                || other.matches(notAName)
                || one.replace("\"", "").equals(other.replace("\"", ""));
    }

    /** An IP address range with a prefix of {@code bits} out of {@code width} bits. */
    private record Network(BigInteger address, int width, int bits) {
        static Optional<Network> parse(String text) {
            if (!text.matches(IP + "/(?:[0-9]{1,3}|" + IP + ")")) {
                return Optional.empty();
            }
            String mask = text.substring(text.indexOf('/') + 1);
            try {
                // The pattern admits only numeric addresses, so no name is looked up.
                byte[] bytes = InetAddress.getByName(text.substring(0, text.indexOf('/')))
                        .getAddress();
                int bits = mask.matches("[0-9]+")
                        ? Integer.parseInt(mask)
                        : new BigInteger(1, InetAddress.getByName(mask).getAddress()).bitCount();
                return Optional.of(new Network(new BigInteger(1, bytes), bytes.length * Byte.SIZE, bits));
            } catch (UnknownHostException malformed) {
                return Optional.empty();
            }
        }

        boolean contains(Network other) {
            return width == other.width
                    && bits <= other.bits
                    && address.shiftRight(width - bits).equals(other.address.shiftRight(width - bits));
        }
    }
}
