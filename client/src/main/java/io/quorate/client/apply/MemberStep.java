package io.quorate.client.apply;

import io.quorate.client.Outcome;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Requester;
import io.quorate.client.settings.SettingsDifference;
import io.quorate.proto.v1.ChangeMemberRequest;
import io.quorate.proto.v1.Member;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** One entry of the section {@code members}. The attributes that it does not name stay unchanged. */
final class MemberStep implements Step {
    private static final String NONE = "none";

    private final Target target;
    private final ClusterFile file;
    private final Member member;
    private final Map<String, String> wanted = new LinkedHashMap<>();
    private final List<Entry> changed = new ArrayList<>();

    MemberStep(Target target, ClusterFile file, Entry section) {
        this.target = target;
        this.file = file;
        this.member = target.members().values().stream()
                .filter(each -> each.getName().equals(section.name()))
                .findFirst()
                .orElseThrow(() -> section.error("unknown member \"" + section.name() + "\": expected one of "
                        + String.join(", ", target.members().keySet()) + "; add a node with 'clusterctl member add'"));
        Entry maintenance = section.map().get("maintenance");
        if (maintenance != null) {
            throw maintenance.error("a file cannot set maintenance mode: use 'clusterctl member set --maintenance'");
        }
        Map<String, String> current = attributes(member);
        section.map(current.keySet()).forEach((name, entry) -> {
            wanted.put(name, value(entry));
            if (!value(entry).equals(current.get(name))) {
                changed.add(entry);
            }
        });
    }

    /** Returns the attributes of a member as the file has them. */
    static Map<String, String> attributes(Member member) {
        Map<String, String> attributes = new LinkedHashMap<>();
        attributes.put("priority", Integer.toString(member.getPriority()));
        attributes.put("sync", Boolean.toString(!member.getNeverAcknowledges()));
        attributes.put("site", member.getSite().isEmpty() ? NONE : member.getSite());
        attributes.put("upstream", member.getUpstream());
        return attributes;
    }

    private String value(Entry entry) {
        String text = entry.text();
        return switch (entry.name()) {
            case "priority" -> {
                if (!text.matches("0*(100|[0-9]{1,2})")) {
                    throw entry.invalid("an integer from 0 to 100");
                }
                yield Integer.toString(Integer.parseInt(text));
            }
            case "sync" -> Boolean.toString(entry.isOn());
            case "site" -> text.isEmpty() ? NONE : text;
            default -> {
                if (!text.isEmpty() && !target.members().containsKey(text)) {
                    throw entry.invalid("the name of a member, or '' for the primary");
                }
                yield text;
            }
        };
    }

    @Override
    public SettingsDifference difference() {
        return Change.difference("member " + member.getName() + " ", attributes(member), wanted);
    }

    @Override
    public boolean changesPlacement() {
        return changed.stream()
                .anyMatch(entry -> entry.name().equals("site") || entry.name().equals("upstream"));
    }

    @Override
    public Outcome<Change> plan() {
        return target.awaitFormat(changesPlacement() ? FormatWait.SITES_FORMAT : 0)
                .then(status ->
                        file.validate(changed, some -> some.isEmpty() ? new Outcome.Done<>(member) : send(some, true)))
                .map(accepted -> new Change(difference(), List.of(), List.of(), () -> send(changed, false)));
    }

    private Outcome<Member> send(List<Entry> entries, boolean isDryRun) {
        ChangeMemberRequest.Builder request = ChangeMemberRequest.newBuilder()
                .setNode(member.getName())
                .setFewStandbys(target.mayStandbysBeFew())
                .setRequestedBy(Requester.name())
                .setDryRun(isDryRun);
        for (Entry entry : entries) {
            String value = value(entry);
            switch (entry.name()) {
                case "priority" -> request.setPriority(Integer.parseInt(value));
                case "sync" -> request.setMayAcknowledge(entry.isOn());
                case "site" -> request.setSite(value.equals(NONE) ? "" : value);
                default -> request.setUpstream(value);
            }
        }
        return target.client().changeMember(request.build(), target.timeout());
    }
}
