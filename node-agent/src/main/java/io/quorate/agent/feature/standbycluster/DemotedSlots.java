package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.ConsumerSlots;
import io.quorate.agent.postgres.slots.SeenSlots;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.PermanentSlot;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the logical slots that a demotion would drop. The nodes' reports lack a new slot, and all slots after a restart. */
final class DemotedSlots {
    private static final Logger LOG = LoggerFactory.getLogger(DemotedSlots.class);

    private DemotedSlots() {}

    /** Returns the names of the slots, or empty if the primary does not answer. */
    static Optional<List<String>> list(ServerContext server, ClusterView view) throws IOException, OperationFailed {
        if (view.state().isFollowing()) {
            return Optional.of(List.of());
        }
        if (view.primary().isEmpty()) {
            Set<String> known = new TreeSet<>(new SeenSlots(server).names());
            view.state().postgresSettings().settings().slots().stream()
                    .filter(PermanentSlot::isLogical)
                    .forEach(slot -> known.add(slot.name()));
            return Optional.of(List.copyOf(known));
        }
        Deadline deadline = Deadline.in(SourceProbe.TIMEOUT);
        try (ServerSession primary =
                view.primary().get().equals(server.settings().node())
                        ? server.sessions().open(deadline)
                        : server.sessions()
                                .openUpstream(
                                        Upstream.of(view.state(), view.statuses()),
                                        server.secrets().replicationPassword(),
                                        deadline)) {
            return Optional.of(ConsumerSlots.logicalNames(primary));
        } catch (SQLException e) {
            LOG.atWarn().addKeyValue("reason", FailureText.of(e)).log("could not list the primary's replication slots");
            return Optional.empty();
        }
    }
}
