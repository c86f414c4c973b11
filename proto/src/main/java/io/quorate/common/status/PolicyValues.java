package io.quorate.common.status;

import io.quorate.common.Quantities;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.ClusterSettings;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Formats a policy with the names and values that {@code clusterctl policy set} accepts. */
public final class PolicyValues {
    public static final String DEGRADED_SWITCHOVER = "degraded_switchover";

    private PolicyValues() {}

    /** Returns the values by name, in the order in which they are displayed. */
    public static Map<String, String> of(ClusterSettings policy) {
        Map<String, String> values = new LinkedHashMap<>();
        values.put(
                "durability",
                policy.getDurability().name().replace("DURABILITY_", "").toLowerCase(Locale.ROOT));
        values.put("acknowledgements", Integer.toString(policy.getAcknowledgements()));
        values.put("max_lag_on_failover", Quantities.ofBytes(policy.getMaxLagOnFailoverBytes()));
        values.put("eager_failover", Boolean.toString(policy.getEagerFailover()));
        values.put("lease.duration", Quantities.of(Duration.ofMillis(policy.getLeaseDurationMs())));
        values.put("lease.margin", Quantities.of(Duration.ofMillis(policy.getLeaseMarginMs())));
        values.put("lease.renewal_interval", Quantities.of(Duration.ofMillis(policy.getRenewalIntervalMs())));
        values.putAll(ofSites(policy));
        values.put(DEGRADED_SWITCHOVER, Boolean.toString(policy.getDegradedSwitchover()));
        return values;
    }

    private static Map<String, String> ofSites(ClusterSettings policy) {
        Map<String, String> values = new LinkedHashMap<>();
        values.put("synchronous_site", synchronousSite(policy));
        values.put("preferred_site", policy.getPreferredSite().isEmpty() ? "none" : policy.getPreferredSite());
        values.put("failback_after", Quantities.of(Duration.ofMillis(policy.getFailbackAfterMs())));
        return values;
    }

    /** Returns true if the request assigns any value to {@code degraded_switchover}. */
    public static boolean setsDegradedSwitchover(ChangePolicyRequest request) {
        return request.getAssignmentsList().stream()
                .anyMatch(each -> each.getName().equals(DEGRADED_SWITCHOVER));
    }

    public static String synchronousSite(ClusterSettings policy) {
        return policy.getSynchronousSite()
                .name()
                .replace("SYNCHRONOUS_SITE_", "")
                .toLowerCase(Locale.ROOT);
    }

    /** Returns the values as {@code name=value}, separated by spaces. The defaults for sites are left out. */
    public static String assignments(ClusterSettings policy) {
        Map<String, String> values = of(policy);
        ofSites(ClusterSettings.getDefaultInstance()).forEach(values::remove);
        return assignments(values);
    }

    private static String assignments(Map<String, String> values) {
        return values.entrySet().stream()
                .map(value -> value.getKey() + "=" + value.getValue())
                .collect(Collectors.joining(" "));
    }

    /** Returns the assignments that turn the first policy into the second. */
    public static String changes(ClusterSettings before, ClusterSettings after) {
        Map<String, String> changed = of(after);
        of(before).forEach(changed::remove);
        return assignments(changed);
    }
}
