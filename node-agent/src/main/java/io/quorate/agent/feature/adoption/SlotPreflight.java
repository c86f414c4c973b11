package io.quorate.agent.feature.adoption;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Reports what an adoption does with each replication slot, and compares that with the slot's current consumer. */
final class SlotPreflight {
    private final SlotChoices choices;
    private final List<SlotPlan.Entry> plan;
    private final List<RunningCatalog.SlotConsumer> consumers;

    /**
     * Creates the check.
     *
     * @param consumers the clients that are streaming now; empty if the server cannot be queried
     */
    SlotPreflight(SlotChoices choices, List<SlotPlan.Entry> plan, List<RunningCatalog.SlotConsumer> consumers) {
        this.choices = choices;
        this.plan = plan;
        this.consumers = consumers;
    }

    void check(AdoptionReport.Draft draft) {
        for (SlotPlan.Entry entry : plan) {
            String use = consumer(entry).map(this::describe).orElse("");
            String kept = "slot " + entry.slot() + " becomes a permanent slot on all nodes: " + entry.reason() + use;
            String remedy = ". To drop it instead, list it in postgres.drop_slots";
            if (entry.isDropped()) {
                draft.warn("slot " + entry.slot() + " is dropped: " + entry.reason() + use
                        + ". If its consumer stays in service, list it in postgres.keep_slots instead");
            } else if (contradictsConsumer(entry) || (entry.fate() == SlotPlan.Fate.KEPT_AS_UNKNOWN && use.isEmpty())) {
                draft.warn(kept + ". If no consumer remains, every node retains WAL for it" + remedy);
            } else {
                draft.change(kept + remedy);
            }
        }
        Stream.concat(choices.keep().stream(), choices.drop().stream())
                .filter(name -> plan.stream().noneMatch(entry -> entry.slot().equals(name)))
                .sorted()
                .forEach(name -> draft.warn("slot " + name + " is listed in postgres."
                        + (choices.keep().contains(name) ? "keep_slots" : "drop_slots") + ", but does not exist"));
    }

    /** Returns the choices, extended by the unlisted slots whose current consumers contradict what their names suggest. */
    SlotChoices correctedChoices() {
        Set<String> keep = new TreeSet<>(choices.keep());
        Set<String> drop = new TreeSet<>(choices.drop());
        for (SlotPlan.Entry entry : plan) {
            if (contradictsConsumer(entry) && !keep.contains(entry.slot()) && !drop.contains(entry.slot())) {
                (entry.isDropped() ? keep : drop).add(entry.slot());
            }
        }
        return new SlotChoices(keep, drop, choices.otherNodes());
    }

    /**
     * Returns true if a slot that would be kept serves a standby that a node replaces, or if a slot that would be dropped
     * serves a WAL archiver or has only a name to suggest that its standby is replaced.
     */
    private boolean contradictsConsumer(SlotPlan.Entry entry) {
        return consumer(entry)
                .filter(consumer -> entry.isDropped()
                        ? !consumer.isStandby()
                                || (entry.fate() == SlotPlan.Fate.DROPPED_BY_NAME && !isReplaced(consumer))
                        : isReplaced(consumer))
                .isPresent();
    }

    private Optional<RunningCatalog.SlotConsumer> consumer(SlotPlan.Entry entry) {
        return consumers.stream()
                .filter(consumer -> consumer.slot().equals(entry.slot()))
                .findFirst();
    }

    private String describe(RunningCatalog.SlotConsumer consumer) {
        return "; " + (consumer.isStandby() ? "a standby" : "a WAL archiver") + " on "
                + consumer.address().orElse("this host") + " is using it"
                + (isReplaced(consumer) ? ", which a new node replaces" : "");
    }

    private boolean isReplaced(RunningCatalog.SlotConsumer consumer) {
        return consumer.isStandby()
                && consumer.address().stream()
                        .flatMap(SlotPreflight::addresses)
                        .anyMatch(client -> choices.otherNodes().values().stream()
                                .flatMap(SlotPreflight::addresses)
                                .anyMatch(client::equals));
    }

    private static Stream<InetAddress> addresses(String host) {
        try {
            return Arrays.stream(InetAddress.getAllByName(host));
        } catch (UnknownHostException unknown) {
            // A standby whose host cannot be identified keeps its slot.
            return Stream.empty();
        }
    }
}
