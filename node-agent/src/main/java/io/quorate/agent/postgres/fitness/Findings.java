package io.quorate.agent.postgres.fitness;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Defect.Kind;
import io.quorate.agent.core.observation.Fitness;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Compares what the databases need with what the host has. Each cause gives one defect, which names the first database added. */
final class Findings {

    private static final Defect.Key ARCHITECTURE = new Defect.Key(Kind.ARCHITECTURE, "architecture");

    private final HostLocales locales;
    private final Map<NeededFile, String> fileFaults;

    private final Map<Defect.Key, Defect> defects = new HashMap<>();
    private final Map<Defect.Key, Set<String>> affected = new HashMap<>();
    private final Set<Defect.Key> satisfied = new HashSet<>();
    private final Set<Defect.Key> undecided = new HashSet<>();
    private final Map<String, String> versions = new TreeMap<>();

    /** Creates an empty result, given the fault of each needed file that has one. */
    Findings(HostLocales locales, Map<NeededFile, String> fileFaults) {
        this.locales = locales;
        this.fileFaults = fileFaults;
    }

    void add(ServerNeeds server) {
        server.users().forEach((file, user) -> addFile(file, "", user));
    }

    void add(DatabaseState state) {
        Database database = state.database();
        String name = database.name();
        Optional<SessionFailure> damage = state.fault().filter(fault -> !fault.isForLocale());
        damage.ifPresent(fault -> add(new Defect(
                Kind.DATABASE,
                name,
                name,
                "a new session in database \"" + name + "\" fails: " + fault.text(),
                "restore the files or their permissions, or rebuild this node as a standby with clusterctl reinit")));
        if (state.isAccessible()) {
            satisfied.add(new Defect.Key(Kind.DATABASE, name));
        }
        if (!state.isAccessible()) {
            database.locales().forEach(locale -> undecided.add(new Defect.Key(Kind.LOCALE, locale.requirement())));
        }
        database.locales().forEach(locale -> addLocale(locale, name));
        for (NeededFile file : state.needs().files()) {
            if (fileFaults.containsKey(file) && state.isUnconfirmed(file)) {
                undecided.add(file.key());
            } else {
                addFile(file, name, "database \"" + name + "\"");
            }
        }
        state.needs().collations().forEach(collation -> addCollation(collation, name));
    }

    private void addFile(NeededFile file, String database, String user) {
        String fault = fileFaults.get(file);
        if (fault == null) {
            satisfied.add(file.key());
            return;
        }
        add(
                new Defect(
                        Kind.LIBRARY,
                        file.subject(),
                        database,
                        (file.isLibrary() ? "library \"" : "text search file \"") + file.subject() + "\", which " + user
                                + " needs, " + fault,
                        file.isLibrary()
                                ? "install its package on this node, or remove the extension, function, slot or setting that needs it"
                                : "copy it into PostgreSQL's share directory on this node, or drop the dictionary that needs it"));
    }

    void addLocale(SortLocale locale, String database) {
        if (!locales.isMissing(locale)) {
            satisfied.add(new Defect.Key(Kind.LOCALE, locale.requirement()));
            return;
        }
        add(
                new Defect(
                        Kind.LOCALE,
                        locale.requirement(),
                        database,
                        (locale.isIcu() ? "ICU" : "locale \"" + locale.name() + "\"") + ", which database \"" + database
                                + "\" needs, is not available",
                        locale.isIcu()
                                ? "install a build of PostgreSQL with ICU on this node, and restart the node"
                                : "install the locale on this node (locale-gen, or the package glibc-langpack), and restart the node"));
    }

    /** A stale collation is also part of the platform, because two nodes that both differ from the record can differ from each other. */
    private void addCollation(Needs.Collation collation, String database) {
        SortLocale locale = collation.locale();
        addLocale(locale, database);
        Optional<String> actual = locales.version(locale);
        if (actual.isEmpty()) {
            return;
        }
        if (actual.equals(collation.version())) {
            satisfied.add(new Defect.Key(Kind.COLLATION, locale.subject()));
            return;
        }
        versions.put(locale.subject(), actual.get());
        collation
                .version()
                .ifPresent(recorded -> add(new Defect(
                        Kind.COLLATION,
                        locale.subject(),
                        database,
                        "collation \"" + locale.subject() + "\" has version " + actual.get()
                                + " on this node, but database \"" + database + "\" was written with version "
                                + recorded,
                        "install the earlier version of " + (locale.isIcu() ? "ICU" : "the C library")
                                + ", or, once the primary has the new version, REINDEX the indexes that use the collation and run "
                                + collation.refresh())));
    }

    private void add(Defect defect) {
        defects.putIfAbsent(defect.key(), defect);
        affected.computeIfAbsent(defect.key(), key -> new HashSet<>()).add(defect.database());
    }

    /** Returns true if the data or the configuration needs the subject, and this host provides it. */
    boolean refutes(Defect.Key key) {
        return satisfied.contains(key) && !mayHave(key);
    }

    boolean mayHave(Defect.Key key) {
        return defects.containsKey(key) || undecided.contains(key);
    }

    /** Returns the names of the databases that have a defect. */
    Set<String> affectedDatabases() {
        Set<String> names = new HashSet<>();
        affected.values().forEach(names::addAll);
        return names;
    }

    Fitness toFitness(boolean isChecked, Set<Defect.Key> refuted, Optional<String> architecture) {
        Map<Defect.Key, String> platform = new HashMap<>();
        architecture.ifPresent(name -> platform.put(ARCHITECTURE, name));
        versions.entrySet().stream()
                .limit(Fitness.MAX_DEFECTS)
                .forEach(entry -> platform.put(new Defect.Key(Kind.COLLATION, entry.getKey()), entry.getValue()));
        List<Defect> all = defects.values().stream().map(this::withCount).toList();
        return new Fitness(isChecked, all, refuted, platform);
    }

    private Defect withCount(Defect defect) {
        long count = affected.getOrDefault(defect.key(), Set.of()).stream()
                .filter(name -> !name.isEmpty())
                .count();
        return count < 2
                ? defect
                : new Defect(
                        defect.kind(),
                        defect.subject(),
                        defect.database(),
                        defect.cause() + " (" + count + " databases are affected)",
                        defect.repair());
    }
}
