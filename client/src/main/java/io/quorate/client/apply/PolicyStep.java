package io.quorate.client.apply;

import io.quorate.client.Outcome;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Requester;
import io.quorate.client.policy.PolicyActivation;
import io.quorate.client.policy.PolicyText;
import io.quorate.client.settings.SettingsDifference;
import io.quorate.common.status.PolicyValues;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.Parameter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** The section {@code policy}. The settings that it does not name stay unchanged. */
final class PolicyStep implements Step {
    private static final String PREFIX = "policy ";

    private final Target target;
    private final ClusterFile file;
    private final Map<String, String> current;
    private final Map<String, String> wanted = new LinkedHashMap<>();
    private final List<Entry> changed = new ArrayList<>();

    PolicyStep(Target target, ClusterFile file) {
        this.target = target;
        this.file = file;
        this.current = PolicyValues.of(PolicyText.desired(target.status()).getSettings());
        for (Entry entry : file.entries("policy").values()) {
            if (entry.name().equals("lease")) {
                // The agent configuration file nests these settings.
                entry.map()
                        .forEach(
                                (name, part) -> add(new Entry(part.file(), part.line(), "lease." + name, part.node())));
            } else {
                add(entry);
            }
        }
    }

    private void add(Entry entry) {
        String before = current.get(entry.name());
        if (before == null) {
            throw entry.error("unknown policy setting \"" + entry.name() + "\": expected one of "
                    + String.join(", ", current.keySet()));
        }
        boolean isSwitch =
                entry.name().equals("eager_failover") || entry.name().equals(PolicyValues.DEGRADED_SWITCHOVER);
        String value = isSwitch ? Boolean.toString(entry.isOn()) : entry.text();
        if (wanted.put(entry.name(), value) != null) {
            throw entry.error("\"" + entry.name() + "\" is set twice");
        }
        if (!value.equals(before)) {
            changed.add(entry);
        }
    }

    @Override
    public SettingsDifference difference() {
        return Change.difference(PREFIX, current, wanted);
    }

    @Override
    public boolean changesPlacement() {
        return changed.stream().anyMatch(entry -> entry.name().endsWith("_site"));
    }

    /** Returns false for a preferred site that no member has or gets, so that a typing error stops the whole file. */
    @Override
    public boolean mayDependOnPlacement() {
        Set<String> sites = new HashSet<>(Set.of("none"));
        target.members().values().forEach(member -> sites.add(member.getSite()));
        file.entries("members").values().stream()
                .flatMap(member -> Stream.ofNullable(member.map().get("site")))
                .forEach(site -> sites.add(site.text()));
        return changesPlacement() && sites.contains(wanted.getOrDefault("preferred_site", "none"));
    }

    @Override
    public Outcome<Change> plan() {
        int format = PolicyValues.setsDegradedSwitchover(request(changed).build())
                ? FormatWait.DEGRADED_FORMAT
                : FormatWait.RECONFIGURATION_FORMAT;
        return target.awaitFormat(format)
                .then(status ->
                        file.validate(changed, some -> send(request(some).setDryRun(true))))
                .map(plan -> {
                    plan.getNotesList().forEach(target::note);
                    // Only the agent knows that 60s and 1min are the same value.
                    SettingsDifference difference = Change.difference(
                            PREFIX,
                            PolicyValues.of(plan.getBefore().getSettings()),
                            PolicyValues.of(plan.getVersion().getSettings()));
                    return new Change(difference, List.of(), plan.getWarningsList(), this::apply);
                });
    }

    private ChangePolicyRequest.Builder request(List<Entry> entries) {
        ChangePolicyRequest.Builder request = ChangePolicyRequest.newBuilder()
                .setAfter(PolicyText.desired(target.status()).getNumber())
                .setRequestedBy(Requester.name())
                .setLetWritesWait(target.mayStandbysBeFew());
        entries.forEach(entry -> request.addAssignments(Parameter.newBuilder()
                .setName(entry.name())
                .setValue(Objects.requireNonNull(wanted.get(entry.name())))));
        return request;
    }

    private Outcome<ChangePolicyReply> send(ChangePolicyRequest.Builder request) {
        return target.client().changePolicy(request.build(), target.timeout());
    }

    private Outcome<?> apply() {
        return send(request(changed)).then(reply -> {
            long number = reply.getVersion().getNumber();
            return PolicyActivation.await(target.invocation(), target.client(), number)
                    .then(status -> PolicyText.desired(status).getNumber() == number
                            ? new Outcome.Done<>(status)
                            : new Outcome.Refused<>(
                                    "policy " + number + " was superseded: see 'clusterctl policy history'"));
        });
    }
}
