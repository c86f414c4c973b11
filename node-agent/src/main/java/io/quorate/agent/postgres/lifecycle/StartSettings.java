package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ForeignSettings;
import io.quorate.agent.postgres.config.Listeners;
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
 * invalid, no public socket that cannot be created, no libraries that are not installed here, higher values where the primary had them, and finally the settings
 * that the server last started with. An error in the cluster-wide settings therefore keeps no node down. An instance is
 * used for one start.
 */
final class StartSettings {
    private static final Logger LOG = LoggerFactory.getLogger(StartSettings.class);

    /** Matches the English message for a missing library. See {@link PlainLogRetry}. */
    private static final Pattern MISSING =
            Pattern.compile("could not access file \"(?:[^\"]*/)?([^\"/]+)\": No such file");

    private final ServerContext context;
    private final boolean entersRecovery;
    private Optional<String> libraries = Optional.empty();
    private String used = "";
    private Optional<String> abandoned = Optional.empty();
    private String reason = "";
    private boolean isRaised;

    /**
     * Creates the settings of one start.
     *
     * @param entersRecovery whether the server starts in recovery, where it needs the values that the primary had
     */
    StartSettings(ServerContext context, boolean entersRecovery) {
        this.entersRecovery = entersRecovery;
        this.context = context;
    }

    /**
     * Prepares a start attempt. New settings may be lower than the primary's, so they are raised beforehand, to spare
     * clients the wait for a start that must fail.
     */
    void begin(Deadline deadline) throws IOException, InterruptedException {
        used = context.shared().current();
        if (!isRaised && !used.equals(context.shared().started())) {
            isRaised = hasRaised(deadline);
        }
    }

    /** Returns the libraries that the next attempt loads instead of the configured ones, if any. */
    Optional<String> libraries() {
        return libraries;
    }

    /** Adjusts the settings after a failed attempt. Returns true if another attempt is worthwhile. */
    boolean adjustAfterFailure(OperationFailed failure, Deadline deadline) throws IOException, InterruptedException {
        if (new SlotCopies(context).removeUnusableSlots(String.valueOf(failure.getMessage()))) {
            return true;
        }
        if (skipMissingLibrary(String.valueOf(failure.getMessage()), deadline)
                || new Listeners(context).omitSocketsAfter(String.valueOf(failure.getMessage()), deadline)
                || new ServedTls(context).overrideInvalidSettings(deadline)) {
            return true;
        }
        // Raise only once, because a value set with ALTER SYSTEM stays lower however often it is raised.
        if (!isRaised && hasRaised(deadline)) {
            isRaised = true;
            return true;
        }
        String last = context.shared().started();
        if (abandoned.isPresent() || used.equals(last)) {
            return false;
        }
        abandoned = Optional.of(used);
        libraries = Optional.empty();
        reason = "PostgreSQL did not start: " + failure.getMessage();
        new RequiredMinimums(context).reset();
        isRaised = false;
        context.shared().put(last);
        return true;
    }

    /**
     * Omits a missing library from the next attempt, but only if the server has never started with these libraries.
     * Otherwise each of them was once installed, and must be installed again before this node may take over. While a
     * library is omitted, the settings do not count as started with, so each start checks for it again.
     */
    private boolean skipMissingLibrary(String message, Deadline deadline) throws IOException, InterruptedException {
        Matcher missing = MISSING.matcher(message);
        String started = context.shared().started();
        boolean haveChanged =
                !used.equals(started) && (started.isEmpty() || !preloaded(used).equals(preloaded(started)));
        if (!missing.find() || !haveChanged) {
            return false;
        }
        try {
            String configured = libraries.isPresent()
                    ? libraries.get()
                    : context.programs().configured(PreloadedLibraries.AT_START, deadline);
            String kept = Stream.of(configured.split(","))
                    .filter(library -> !library.replaceAll("[\\s\"]|.*/", "").equals(missing.group(1)))
                    .collect(Collectors.joining(","));
            // The missing file may be something else, such as a dependency of a library.
            boolean isSkipped = !kept.equals(configured);
            libraries = isSkipped ? Optional.of(kept) : libraries;
            return isSkipped;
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
            boolean hasFloors = new ForeignSettings(context).enforceMinimumsForStart(deadline);
            return (entersRecovery && new RequiredMinimums(context).raise(deadline)) || hasFloors;
        } catch (OperationFailed unreadable) {
            // In that case the server could not read its configuration either.
            return false;
        }
    }

    void succeeded() throws IOException {
        if (libraries.isEmpty() && !used.equals(context.shared().started())) {
            context.shared().startedWith(used);
        }
        if (abandoned.isPresent()) {
            context.shared().refuse(abandoned.get(), reason);
            LOG.atError()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("reason", reason)
                    .log(
                            "started PostgreSQL with version {} of the cluster-wide settings, because it did not start with version {}",
                            SettingsText.versionIn(used),
                            SettingsText.versionIn(abandoned.get()));
        }
    }

    /**
     * Restores the new settings after the last attempt has failed. They were not the cause, because the server did not
     * start without them either.
     */
    void failed() throws IOException {
        if (abandoned.isPresent()) {
            context.shared().put(abandoned.get());
        }
    }
}
