package io.quorate.agent.pki;

import io.quorate.consensus.model.NodeId;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A token that lets a machine become one specific node. Its format is {@code n2.20810.AUTHORITY.PROOF}, or
 * {@code n4.20810-2.AUTHORITY.PROOF} for a later {@link MemberIncarnation}. Anyone who has the token can obtain the cluster's
 * secrets until the node has joined, so {@link #text} is as secret as a password, and {@link #toString} does not reveal
 * it.
 *
 * @param lastDay the last day on which the token is valid, in days since 1970, by the clock of the node that checks it
 * @param incarnation the incarnation of the node; the token is not valid for any other
 * @param caHash a prefix of the hash of the CA's public key; the joining machine trusts only this CA
 * @param mac the authentication code, which shows that the token was created with the CA key
 */
public record JoinToken(NodeId node, long lastDay, MemberIncarnation incarnation, String caHash, String mac) {
    static final int SECRET_BYTES = 16;

    /** The length of a secret part in base64url, without padding. */
    private static final int SECRET_LENGTH = 22;

    private static final int MAX_LENGTH = 200;
    private static final int PARTS = 4;
    private static final Pattern SECRET = Pattern.compile("[A-Za-z0-9_-]*");
    /**
     * Matches the last day, followed by the node's Raft incarnation unless it is the first, and by the recovery number
     * if there was a recovery.
     */
    private static final Pattern DAY =
            Pattern.compile("([1-9][0-9]{0,5})(?:-([2-9]|[1-9][0-9]{1,8})(?:-([1-9][0-9]{0,8}))?)?");

    private static final Pattern SPACE = Pattern.compile("[\\s\\p{Z}\\p{Cntrl}]");
    private static final String COPY_AGAIN_HINT = ": copy the entire command again, as a single line";
    private static final String MALFORMED_MESSAGE =
            "invalid join token: expected the form n2.20810.x.y, where x and y have 22 characters each. Run 'clusterctl member invite NODE' to print a token";

    /**
     * Parses a token that a user has pasted.
     *
     * @throws JoinTokenException if the text is malformed; the message explains how it differs from a printed token
     */
    public static JoinToken parse(String pasted) throws JoinTokenException {
        String text = pasted.strip();
        Matcher space = SPACE.matcher(text);
        if (space.find()) {
            throw new JoinTokenException("the join token contains a space or a line break after " + space.start()
                    + " characters" + COPY_AGAIN_HINT);
        }
        String[] parts = text.split("\\.", -1);
        if (text.length() > MAX_LENGTH || !NodeId.isValid(parts[0]) || parts.length > PARTS) {
            throw new JoinTokenException(MALFORMED_MESSAGE);
        }
        if (parts.length < PARTS) {
            throw truncated(text);
        }
        Matcher day = DAY.matcher(parts[1]);
        if (!day.matches()
                || !SECRET.matcher(parts[2]).matches()
                || !SECRET.matcher(parts[3]).matches()) {
            throw new JoinTokenException(MALFORMED_MESSAGE);
        }
        if (parts[2].length() != SECRET_LENGTH || parts[3].length() > SECRET_LENGTH) {
            throw new JoinTokenException("the join token for " + parts[0]
                    + " has been altered, because it has the wrong length" + COPY_AGAIN_HINT);
        }
        if (parts[3].length() < SECRET_LENGTH) {
            throw truncated(text);
        }
        return new JoinToken(new NodeId(parts[0]), Long.parseLong(day.group(1)), incarnation(day), parts[2], parts[3]);
    }

    private static MemberIncarnation incarnation(Matcher day) {
        return day.group(2) == null
                ? MemberIncarnation.INITIAL
                : new MemberIncarnation(
                        Integer.parseInt(day.group(2)), day.group(3) == null ? 0 : Integer.parseInt(day.group(3)));
    }

    private static JoinTokenException truncated(String text) {
        return new JoinTokenException(
                "the join token is truncated after " + text.length() + " characters" + COPY_AGAIN_HINT);
    }

    /** Returns the token in the form that users copy and paste. */
    public String text() {
        return node + "." + lastDay + incarnation.text() + "." + caHash + "." + mac;
    }

    /** Returns a trust manager that accepts only nodes of the cluster that issued this token. */
    public X509ExtendedTrustManager trustManager() {
        return new JoinTokenTrustManager(this);
    }

    @Override
    public String toString() {
        return "a join token for " + node;
    }
}
