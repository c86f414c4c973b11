package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ForeignSettings;
import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.config.ServedTls;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.repair.PreloadedLibraries;
import io.quorate.agent.postgres.slots.SlotCopies;
import java.io.IOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the settings with which a failed server start is retried: the node's own certificate if the user's is
 * invalid, no libraries that are not installed here, higher values where the primary had them, and finally the settings
 * that the server last started with. An error in the cluster-wide settings therefore keeps no node down. An instance is
 * used for one start.
 */
final class StartSettings {
    private static final Logger LOG = LoggerFactory.getLogger(StartSettings.class);

    /** Matches the English message for a missing library. See {@link UnheardStart}. */
    private static final Pattern MISSING =
            Pattern.compile("could not access file \"(?:[^\"]*/)?([^\"/]+)\": No such file");

    private final ServerContext on;
    private Optional<String> libraries = Optional.empty();
    private String used = "";
    private Optional<String> givenUp = Optional.empty();
    private String reason = "";
    private boolean isRaised;

    StartSettings(ServerContext on) {
        this.on = on;
    }

    /**
     * Prepares a start attempt. New settings may be lower than the primary's, so they are raised beforehand, to spare
     * clients the wait for a start that must fail.
     */
    void begin(Deadline deadline) throws IOException, InterruptedException {
        used = on.shared().current();
        if (!isRaised && !used.equals(on.shared().started())) {
            isRaised = hasRaised(deadline);
        }
    }

    /** Returns the libraries that the next attempt loads instead of the configured ones, if any. */
    Optional<String> libraries() {
        return libraries;
    }

    /** Adjusts the settings after a failed attempt. Returns true if another attempt is worthwhile. */
    boolean remedy(OperationFailed failure, Deadline deadline) throws IOException, InterruptedException {
        if (new SlotCopies(on).withdraw(String.valueOf(failure.getMessage()))) {
            return true;
        }
        if (passesOverLibrary(String.valueOf(failure.getMessage()), deadline) || new ServedTls(on).passOver(deadline)) {
            return true;
        }
        // Raise only once, because a value set with ALTER SYSTEM stays lower however often it is raised.
        if (!isRaised && hasRaised(deadline)) {
            isRaised = true;
            return true;
        }
        String last = on.shared().started();
        if (givenUp.isPresent() || used.equals(last)) {
            return false;
        }
        givenUp = Optional.of(used);
        libraries = Optional.empty();
        reason = "PostgreSQL did not start: " + failure.getMessage();
        new RequiredMinimums(on).reset();
        isRaised = false;
        on.shared().put(last);
        return true;
    }

    /**
     * Omits a missing library from the next attempt, but only if the server has never started with these libraries.
     * Otherwise each of them was once installed, and must be installed again before this node may take over. While a
     * library is omitted, the settings do not count as started with, so each start checks for it again.
     */
    private boolean passesOverLibrary(String words, Deadline deadline) throws IOException, InterruptedException {
        Matcher missing = MISSING.matcher(words);
        String started = on.shared().started();
        boolean haveChanged =
                !used.equals(started) && (started.isEmpty() || !preloaded(used).equals(preloaded(started)));
        if (!missing.find() || !haveChanged) {
            return false;
        }
        try {
            String asked = libraries.isPresent()
                    ? libraries.get()
                    : on.programs().configured(PreloadedLibraries.AT_START, deadline);
            String kept = Stream.of(asked.split(","))
                    .filter(library -> !library.replaceAll("[\\s\"]|.*/", "").equals(missing.group(1)))
                    .collect(Collectors.joining(","));
            // The missing file may be something else, such as a dependency of a library.
            boolean isPassedOver = !kept.equals(asked);
            libraries = isPassedOver ? Optional.of(kept) : libraries;
            return isPassedOver;
        } catch (OperationFailed unreadable) {
            return false;
        }
    }

    /** Returns the preloaded libraries as set in the cluster-wide parameters. */
    private static String preloaded(String settings) {
        return ConfigText.lines(settings).stream()
                .filter(line -> ConfigText.nameIn(line).equals(Optional.of(PreloadedLibraries.AT_START)))
                .map(ConfigText::valueIn)
                .findFirst()
                .orElse("");
    }

    private boolean hasRaised(Deadline deadline) throws IOException, InterruptedException {
        try {
            boolean hasFloors = new ForeignSettings(on).raiseForStart(deadline);
            return new RequiredMinimums(on).raise(deadline) || hasFloors;
        } catch (OperationFailed unreadable) {
            // In that case the server could not read its configuration either.
            return false;
        }
    }

    void succeeded() throws IOException {
        if (libraries.isEmpty() && !used.equals(on.shared().started())) {
            on.shared().startedWith(used);
        }
        if (givenUp.isPresent()) {
            on.shared().refuse(givenUp.get(), reason);
            LOG.atError()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("reason", reason)
                    .log(
                            "started PostgreSQL with version {} of the cluster-wide settings, because it did not start with version {}",
                            SettingsText.versionIn(used),
                            SettingsText.versionIn(givenUp.get()));
        }
    }

    /**
     * Restores the new settings after the last attempt has failed. They were not the cause, because the server did not
     * start without them either.
     */
    void failed() throws IOException {
        if (givenUp.isPresent()) {
            on.shared().put(givenUp.get());
        }
    }
}
