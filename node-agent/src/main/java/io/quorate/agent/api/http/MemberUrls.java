package io.quorate.agent.api.http;

import io.quorate.agent.config.Address;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;

/** Decides which of the HTTP URLs that the members report may be passed on to a client of this node. */
public final class MemberUrls {
    private MemberUrls() {}

    /**
     * Returns false for a loopback URL of a member on another host. A client that followed it would reach the wrong
     * node.
     */
    public static boolean leadsTo(Member member, String url, NodeId self) {
        try {
            return member.id().equals(self)
                    || Address.parse(member.apiAddress()).isLoopback()
                    || !Address.parse(url.replaceFirst("^https?://", "")).isLoopback();
        } catch (IllegalArgumentException notAnAddress) {
            return false;
        }
    }
}
