package io.quorate.agent.pki;

import io.quorate.consensus.model.NodeId;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A token that lets a machine become one specific node. Its format is {@code n2.20810.AUTHORITY.PROOF}, or
 * {@code n4.20810-2.AUTHORITY.PROOF} for a later {@link MemberLife}. Anyone who has the token can obtain the cluster's
 * secrets until the node has joined, so {@link #text} is as secret as a password, and {@link #toString} does not reveal
 * it.
 *
 * @param lastDay the last day on which the token is valid, in days since 1970, by the clock of the node that checks it
 * @param life the incarnation of the node; the token is not valid for any other
 * @param authority a prefix of the hash of the CA's public key; the joining machine trusts only this CA
 * @param proof the authentication code, which shows that the token was created with the CA key
 */
public record Invitation(NodeId node, long lastDay, MemberLife life, String authority, String proof) {
    static final int SECRET_BYTES = 16;

    /** The length of a secret part in base64url, without padding. */
    private static final int SECRET_LENGTH = 22;

    private static final int LONGEST = 200;
    private static final int PARTS = 4;
    private static final Pattern SECRET = Pattern.compile("[A-Za-z0-9_-]*");
    /**
     * Matches the last day, followed by the node's Raft incarnation unless it is the first, and by the recovery number
     * if there was a recovery.
     */
    private static final Pattern DAY =
            Pattern.compile("([1-9][0-9]{0,5})(?:-([2-9]|[1-9][0-9]{1,8})(?:-([1-9][0-9]{0,8}))?)?");

    private static final Pattern SPACE = Pattern.compile("[\\s\\p{Z}\\p{Cntrl}]");
    private static final String AGAIN = ": copy the entire command again, as a single line";
    private static final String OTHER =
            "invalid join token: expected the form n2.20810.x.y, where x and y have 22 characters each. Run 'clusterctl member invite NODE' to print a token";

    /**
     * Parses a token that a user has pasted.
     *
     * @throws InvitationException if the text is malformed; the message explains how it differs from a printed token
     */
    public static Invitation parse(String pasted) throws InvitationException {
        String text = pasted.strip();
        Matcher space = SPACE.matcher(text);
        if (space.find()) {
            throw new InvitationException(
                    "the join token contains a space or a line break after " + space.start() + " characters" + AGAIN);
        }
        String[] parts = text.split("\\.", -1);
        if (text.length() > LONGEST || !NodeId.isValid(parts[0]) || parts.length > PARTS) {
            throw new InvitationException(OTHER);
        }
        if (parts.length < PARTS) {
            throw cutOff(text);
        }
        Matcher day = DAY.matcher(parts[1]);
        if (!day.matches()
                || !SECRET.matcher(parts[2]).matches()
                || !SECRET.matcher(parts[3]).matches()) {
            throw new InvitationException(OTHER);
        }
        if (parts[2].length() != SECRET_LENGTH || parts[3].length() > SECRET_LENGTH) {
            throw new InvitationException("the join token for " + parts[0] + " has been altered, because it has the wrong length" + AGAIN);
        }
        if (parts[3].length() < SECRET_LENGTH) {
            throw cutOff(text);
        }
        return new Invitation(new NodeId(parts[0]), Long.parseLong(day.group(1)), life(day), parts[2], parts[3]);
    }

    private static MemberLife life(Matcher day) {
        return day.group(2) == null
                ? MemberLife.FOUNDER
                : new MemberLife(
                        Integer.parseInt(day.group(2)), day.group(3) == null ? 0 : Integer.parseInt(day.group(3)));
    }

    private static InvitationException cutOff(String text) {
        return new InvitationException("the join token is truncated after " + text.length() + " characters" + AGAIN);
    }

    /** Returns the token in the form that users copy and paste. */
    public String text() {
        return node + "." + lastDay + life.text() + "." + authority + "." + proof;
    }

    /** Returns a trust manager that accepts only nodes of the cluster that issued this token. */
    public X509ExtendedTrustManager hosts() {
        return new HostTrust(this);
    }

    @Override
    public String toString() {
        return "a join token for " + node;
    }
}
