package io.quorate.agent.config;

import io.quorate.common.status.PolicyValues;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Placement;
import io.quorate.consensus.model.SitePolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Parses changes of the policy, which have the names and the syntax of the agent configuration file. */
public final class PolicyAssignments {
    // The agent configuration file does not have these four settings.
    private static final Setting<SitePolicy.SynchronousSite> SYNCHRONOUS_SITE =
            Setting.required("synchronous_site", Scope.SHARED, Format.SYNCHRONOUS_SITE);
    private static final Setting<String> PREFERRED_SITE = Setting.required("preferred_site", Scope.SHARED, Format.NAME);
    private static final Setting<Duration> FAILBACK_AFTER =
            Setting.required("failback_after", Scope.SHARED, Format.duration(Duration.ZERO, Duration.ofDays(7)));
    private static final Setting<Boolean> DEGRADED_SWITCHOVER =
            Setting.required(PolicyValues.DEGRADED_SWITCHOVER, Scope.SHARED, Format.SWITCH);

    private final Map<String, String> texts;

    private PolicyAssignments(Map<String, String> texts) {
        this.texts = texts;
    }

    /**
     * Returns the policy with the given values replaced.
     *
     * @throws IllegalArgumentException with the name, the value and what is expected, if the result is not a valid policy
     */
    public static ClusterSettings apply(ClusterSettings policy, Map<String, String> texts) {
        Set<String> names = new TreeSet<>(ActiveSettings.POLICY.keySet());
        names.addAll(List.of(
                SYNCHRONOUS_SITE.path(), PREFERRED_SITE.path(), FAILBACK_AFTER.path(), DEGRADED_SWITCHOVER.path()));
        for (String name : texts.keySet()) {
            if (!names.contains(name)) {
                throw new IllegalArgumentException(
                        "unknown policy setting \"" + name + "\": expected one of " + String.join(", ", names));
            }
        }
        ClusterSettings changed = new PolicyAssignments(texts).applyTo(policy);
        if (changed.eagerFailover() && changed.isAsync()) {
            throw new IllegalArgumentException(
                    "invalid value \"true\" for eager_failover with durability async: set eager_failover=false, or use durability quorum or strict");
        }
        return changed;
    }

    private ClusterSettings applyTo(ClusterSettings policy) {
        SitePolicy sites = policy.sites();
        String preferred = value(PREFERRED_SITE, sites.preferredSite());
        return new ClusterSettings(
                value(Schema.LEASE_DURATION, policy.leaseDuration()),
                value(Schema.LEASE_MARGIN, policy.leaseMargin()),
                value(Schema.LEASE_RENEWAL_INTERVAL, policy.renewalInterval()),
                value(Schema.DURABILITY, policy.durability()),
                value(Schema.ACKNOWLEDGEMENTS, policy.acknowledgements()),
                value(Schema.MAX_LAG_ON_FAILOVER, policy.maxLagOnFailoverBytes()),
                value(Schema.EAGER_FAILOVER, policy.eagerFailover()),
                new SitePolicy(
                        value(SYNCHRONOUS_SITE, sites.synchronousSite()),
                        preferred.equals(Placement.NO_SITE) ? "" : preferred,
                        value(FAILBACK_AFTER, sites.failbackAfter())),
                value(DEGRADED_SWITCHOVER, policy.degradedSwitchover()));
    }

    private <T> T value(Setting<T> setting, T current) {
        String text = texts.get(setting.path());
        try {
            return text == null ? current : setting.format().read(text);
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new IllegalArgumentException(
                    "invalid value \"" + text + "\" for " + setting.path() + ": expected "
                            + setting.format().expected(),
                    e);
        }
    }
}
