package io.quorate.agent.config;

import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Placement;
import java.util.List;
import java.util.Optional;

/** Defines the settings of one entry in the peer list, and converts an entry to an initial cluster member. */
final class PeerSettings {
    static final Setting<NodeId> NAME = Setting.required("name", Scope.SHARED, Format.NODE);
    static final Setting<Address> RAFT = Setting.required("raft", Scope.SHARED, Format.ADDRESS);
    static final Setting<Address> API = Setting.required("api", Scope.SHARED, Format.ADDRESS);
    static final Setting<Address> POSTGRES =
            Setting.optional("postgres", Scope.SHARED, Format.ADDRESS, "none, which makes it a witness");
    static final Setting<Integer> PRIORITY = Setting.defaulted(
            "priority",
            Scope.SHARED,
            Format.integer(0, Member.MAX_PRIORITY),
            Integer.toString(Member.DEFAULT_PRIORITY));
    static final Setting<Boolean> SYNC = Setting.defaulted("sync", Scope.SHARED, Format.SWITCH, "true");
    static final Setting<Boolean> LOAD_BALANCE = Setting.defaulted("load_balance", Scope.SHARED, Format.SWITCH, "true");

    static final Setting<String> SITE = Setting.optional("site", Scope.SHARED, Format.SITE, "none");
    static final Setting<NodeId> UPSTREAM = Setting.optional("upstream", Scope.SHARED, Format.NODE, "the primary");
    static final Setting<Boolean> VOTER = Setting.optional("voter", Scope.SHARED, Format.SWITCH, "true");

    static final List<Setting<?>> ALL =
            List.of(NAME, RAFT, API, POSTGRES, PRIORITY, SYNC, LOAD_BALANCE, SITE, UPSTREAM, VOTER);

    private PeerSettings() {}

    static Member member(SettingValues peer) {
        Optional<Address> postgres = peer.find(POSTGRES);
        boolean isVoter = peer.find(VOTER).orElse(true);
        return new Member(
                peer.get(NAME),
                postgres.isPresent() ? MemberKind.DATA : MemberKind.WITNESS,
                peer.get(RAFT).toString(),
                peer.get(API).toString(),
                postgres.map(Address::toString).orElse(""),
                isVoter ? peer.get(PRIORITY) : 0,
                Member.FIRST_INCARNATION,
                isVoter && peer.get(SYNC),
                false,
                0,
                new Placement(peer.find(SITE).orElse(""), peer.find(UPSTREAM), isVoter),
                Optional.empty());
    }
}
