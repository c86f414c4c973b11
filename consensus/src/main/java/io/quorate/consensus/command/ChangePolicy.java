package io.quorate.consensus.command;

import io.quorate.consensus.model.PolicyVersion;
import io.quorate.consensus.model.SitePolicy;

/** Records the next version of the desired policy. Elections follow it only after {@link ActivatePolicy}. */
public record ChangePolicy(PolicyVersion version) implements ClusterCommand.Policy {
    @Override
    public <R> R accept(CommandHandler<R> handler) {
        return handler.changePolicy(this);
    }

    @Override
    public int formatVersion() {
        if (version.settings().degradedSwitchover()) {
            return DEGRADED_FORMAT;
        }
        return version.settings().sites().equals(SitePolicy.DEFAULT) ? RECONFIGURATION_FORMAT : SITES_FORMAT;
    }
}
