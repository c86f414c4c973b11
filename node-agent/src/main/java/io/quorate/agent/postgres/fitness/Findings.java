package io.quorate.agent.postgres.fitness;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Defect.Kind;
import io.quorate.agent.core.observation.Fitness;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Compares what the databases need with what the host has. Each cause gives one defect, which names the first database added. */
final class Findings {

    private static final Defect.Key ARCHITECTURE = new Defect.Key(Kind.ARCHITECTURE, "architecture");

    private final HostLocales locales;
    private final Map<NeededFile, String> fileFaults;

    private final Map<Defect.Key, Defect> defects = new HashMap<>();
    private final Map<Defect.Key, Set<String>> affected = new HashMap<>();
    private final Set<Defect.Key> satisfied = new HashSet<>();
    private final Set<Defect.Key> undecided = new HashSet<>();
    private final Map<Defect.Key, String> platform = new HashMap<>();
    private final Map<Defect.Key, String> usedIn = new HashMap<>();

    /** A database that uses each collation whose version is known. */
    private final Map<SortLocale, String> users = new HashMap<>();

    /** Creates an empty result, given the fault of each needed file that has one. */
    Findings(HostLocales locales, Map<NeededFile, String> fileFaults) {
        this.locales = locales;
        this.fileFaults = fileFaults;
    }

    void add(ServerNeeds server) {
        server.users().forEach((file, user) -> addFile(file, "", user));
    }

    void add(TimeZones zones) {
        zones.users().forEach((zone, user) -> {
            Defect.Key key = new Defect.Key(Kind.TIME_ZONE, zone);
            if (zones.missing().contains(zone)) {
                add(new Defect(
                        Kind.TIME_ZONE,
                        zone,
                        "",
                        "time zone \"" + zone + "\", which " + user + " uses, is not installed",
                        "install it on this node (the package tzdata or tzdata-legacy), or set another time zone"));
            } else if (satisfied.add(key) && platform.size() < Fitness.MAX_DEFECTS) {
                platform.put(key, Fitness.PRESENT);
            }
        });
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

    /** Every collation is part of the platform, because the recorded version does not show which sort order the primary writes. */
    private void addCollation(Needs.Collation collation, String database) {
        SortLocale locale = collation.locale();
        addLocale(locale, database);
        Optional<String> actual = locales.version(locale);
        if (actual.isEmpty()) {
            return;
        }
        users.putIfAbsent(locale, database);
        if (actual.equals(collation.version())) {
            satisfied.add(new Defect.Key(Kind.COLLATION, locale.subject()));
            return;
        }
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
        architecture.ifPresent(name -> platform.put(ARCHITECTURE, name));
        // The collations of one library change together, so some of each suffice.
        for (List<SortLocale> ofLibrary : users.keySet().stream()
                .sorted(Comparator.comparing(SortLocale::name))
                .collect(Collectors.partitioningBy(SortLocale::isIcu))
                .values()) {
            ofLibrary.stream().limit(Fitness.MAX_DEFECTS).forEach(locale -> {
                Defect.Key key = new Defect.Key(Kind.COLLATION, locale.subject());
                locales.version(locale).ifPresent(version -> platform.put(key, version));
                usedIn.put(key, users.get(locale));
            });
        }
        List<Defect> all = defects.values().stream().map(this::withCount).toList();
        return new Fitness(isChecked, all, refuted, platform, usedIn);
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
