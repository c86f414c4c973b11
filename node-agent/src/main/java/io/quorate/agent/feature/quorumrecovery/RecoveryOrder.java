package io.quorate.agent.feature.quorumrecovery;

import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.RecoverCluster;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;

/**
 * The instructions for the surviving nodes after a majority of the voters was lost. The order names the survivors, the
 * Raft group that they form, and the cluster state. Every survivor must receive the same order.
 *
 * @param command the first command of the new Raft group
 */
public record RecoveryOrder(RecoverCluster command) {
    private static final String HEADER =
            "# Recovery order written by quorate-agent recover-quorum. Apply the same file on every surviving node.";
    private static final String COMMAND = "command=";
    private static final String CHECKSUM = "sha256=";
    private static final int LINE = 100;
    private static final int NAME_DIGITS = 16;

    public String cluster() {
        return command.state().cluster();
    }

    /** Returns the number of the recovery, starting at 1. It is part of the new Raft group's name and of its epochs. */
    public int number() {
        return command.state().recovery();
    }

    /**
     * Returns the name of the Raft group that this order creates. A different order with the same number creates a
     * different group.
     */
    public String name() {
        return number() + "-" + checksum(encoded()).substring(0, NAME_DIGITS);
    }

    private String encoded() {
        return Base64.getEncoder().encodeToString(CommandCodec.encode(command));
    }

    public Set<NodeId> survivors() {
        return command.state().members().keySet();
    }

    public Collection<Member> members() {
        return command.state().members().values();
    }

    /** Returns the order in its file format, which is plain text that can be copied or sent by email. */
    public String text() {
        String encoded = encoded();
        List<String> lines = new ArrayList<>(List.of(
                HEADER,
                "# cluster " + cluster() + ", recovery " + number() + ", survivors " + survivors()
                        + ", made from the log up to term " + command.logTerm() + ", index " + command.logIndex()));
        for (int from = 0; from < encoded.length(); from += LINE) {
            lines.add(COMMAND + encoded.substring(from, Math.min(encoded.length(), from + LINE)));
        }
        lines.add(CHECKSUM + checksum(encoded));
        return String.join("\n", lines) + "\n";
    }

    /**
     * Parses a recovery order.
     *
     * @throws RecoveryRefusal if the text is incomplete, or is not in the format that {@link #text} writes
     */
    public static RecoveryOrder parse(String text) throws RecoveryRefusal {
        StringBuilder encoded = new StringBuilder();
        String checksum = "";
        for (String line : text.lines().map(String::strip).toList()) {
            if (line.startsWith(COMMAND)) {
                encoded.append(line.substring(COMMAND.length()));
            } else if (line.startsWith(CHECKSUM)) {
                checksum = line.substring(CHECKSUM.length());
            }
        }
        if (encoded.isEmpty() || !checksum.equals(checksum(encoded.toString()))) {
            throw new RecoveryRefusal("the recovery order is incomplete or corrupt: copy the file again");
        }
        try {
            ClusterCommand command = CommandCodec.decode(Base64.getDecoder().decode(encoded.toString()));
            if (command instanceof RecoverCluster recover) {
                return new RecoveryOrder(recover);
            }
            throw new RecoveryRefusal("the file is not a recovery order: it contains " + command);
        } catch (CodecException | IllegalArgumentException e) {
            throw new RecoveryRefusal("could not parse the recovery order: " + e.getMessage());
        }
    }

    private static String checksum(String encoded) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(encoded.getBytes(StandardCharsets.US_ASCII));
            return HexFormat.of().formatHex(digest);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 must be available on every Java platform", e);
        }
    }
}
