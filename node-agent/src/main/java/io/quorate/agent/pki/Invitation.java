package io.quorate.agent.pki;

import io.quorate.consensus.model.NodeId;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * With it a machine becomes one certain node: {@code n2.20810.AUTHORITY.PROOF}, or {@code n4.20810-2.AUTHORITY.PROOF} in a later {@link MemberLife}. Whoever has it gets the cluster's secrets until its node has joined, so
 * {@link #text} is as secret as a password, and {@link #toString} tells nothing of it.
 *
 * @param lastDay on which it is good, in days since 1970, by the clock of the node that is asked
 * @param life of the node; in another one it is good for nothing
 * @param authority the beginning of the hash of its public key: nobody else is trusted
 * @param proof that somebody with the authority's key has made it
 */
public record Invitation(NodeId node, long lastDay, MemberLife life, String authority, String proof) {
    static final int SECRET_BYTES = 16;

    /** In base64url, without padding. */
    private static final int SECRET_LENGTH = 22;

    private static final int LONGEST = 200;
    private static final int PARTS = 4;
    private static final Pattern SECRET = Pattern.compile("[A-Za-z0-9_-]*");
    /** The day, then the life of its node unless that is the first: its Raft incarnation, and the recovery if there was one. */
    private static final Pattern DAY =
            Pattern.compile("([1-9][0-9]{0,5})(?:-([2-9]|[1-9][0-9]{1,8})(?:-([1-9][0-9]{0,8}))?)?");

    private static final Pattern SPACE = Pattern.compile("[\\s\\p{Z}\\p{Cntrl}]");
    private static final String AGAIN = ": copy the whole line once more, as one line";
    private static final String OTHER =
            "this is no invitation, which looks like n2.20810.x.y, with 22 characters in the places of"
                    + " x and of y: 'clusterctl member invite NODE' prints one";

    /**
     * Reads what a person has pasted.
     *
     * @throws InvitationException saying how it differs from what was printed
     */
    public static Invitation parse(String pasted) throws InvitationException {
        String text = pasted.strip();
        Matcher space = SPACE.matcher(text);
        if (space.find()) {
            throw new InvitationException(
                    "the invitation has a blank or a line break after " + space.start() + " characters" + AGAIN);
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
            throw new InvitationException("the invitation for " + parts[0]
                    + " was changed: it does not have as many characters as were printed" + AGAIN);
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
        return new InvitationException("the invitation is cut off after " + text.length() + " characters" + AGAIN);
    }

    /** What is pasted. */
    public String text() {
        return node + "." + lastDay + life.text() + "." + authority + "." + proof;
    }

    /** Trusts nodes of the cluster that has invited, and nobody else. */
    public X509ExtendedTrustManager hosts() {
        return new HostTrust(this);
    }

    @Override
    public String toString() {
        return "an invitation for " + node;
    }
}
