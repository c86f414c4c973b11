package io.quorate.agent.adoption.importer;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.NodeFile;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Collects what a node's file says. */
final class NodeDraft {
    private static final int LONGEST_NAME = 30;

    private final Notes notes;
    private final Map<String, String> own = new TreeMap<>();
    private Optional<String> cluster = Optional.empty();
    private Optional<String> name = Optional.empty();
    private Optional<Address> postgres = Optional.empty();
    private int priority = Member.DEFAULT_PRIORITY;
    private boolean mayAcknowledge = true;

    NodeDraft(Notes notes) {
        this.notes = notes;
    }

    void cluster(String chosen) {
        cluster = Optional.of(chosen);
    }

    void cluster(Entry entry) {
        cluster = name(entry);
    }

    void node(Entry entry) {
        name = name(entry);
    }

    /** Ours have fewer letters than theirs. */
    private Optional<String> name(Entry entry) {
        String theirs = entry.text().strip();
        String plain = theirs.toLowerCase(Locale.ROOT)
                .replaceAll("[^a-z0-9]+", "-")
                .replaceAll("^-|-$", "")
                .replaceAll("^(?=[0-9])", "n");
        String ours = plain.substring(0, Math.min(plain.length(), LONGEST_NAME)).replaceAll("-$", "");
        if (!NodeId.isValid(ours)) {
            notes.problem(entry, "is '" + theirs + "': allowed is a name with letters");
            return Optional.empty();
        }
        if (!ours.equals(theirs)) {
            notes.remark(entry, "'" + theirs + "' is called " + ours + " here: a name is " + NodeId.RULE);
        }
        return Optional.of(ours);
    }

    void postgres(Entry entry, Address address) {
        if (address.isWildcard()) {
            notes.problem(entry, "is " + address + ": allowed is an address that the other nodes can connect to");
        } else {
            postgres = Optional.of(address);
        }
    }

    Optional<Address> postgres() {
        return postgres;
    }

    /** @param path of a setting in the agent's file */
    void set(Entry entry, String path, String text) {
        try {
            own.put(path, NodeFile.written(path, text));
        } catch (IllegalArgumentException e) {
            notes.problem(entry, String.valueOf(e.getMessage()));
        }
    }

    /** Above 100 there is nothing here. */
    void priority(int number) {
        priority = Math.min(number, Member.MAX_PRIORITY);
    }

    void neverAcknowledges() {
        mayAcknowledge = false;
    }

    /** Empty when something is missing, which has been told as a problem. */
    Optional<Imported.Node> node() {
        return cluster.isEmpty() || name.isEmpty() || postgres.isEmpty()
                ? Optional.empty()
                : Optional.of(new Imported.Node(
                        cluster.get(), new NodeId(name.get()), postgres.get(), priority, mayAcknowledge, own));
    }
}
