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
 * What a start that failed is tried again with: the node's own certificate where the users' is broken, no library that is not installed here, more
 * where the primary had more, then the settings that the server last came up with. A mistake in the cluster's settings keeps no node down. For one
 * start.
 */
final class StartSettings {
    private static final Logger LOG = LoggerFactory.getLogger(StartSettings.class);

    /** In English: see {@link UnheardStart}. */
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

    /** An attempt begins. Settings that are new may ask for less than the primary had: clients need not wait for a start that must fail. */
    void begin(Deadline deadline) throws IOException, InterruptedException {
        used = on.shared().current();
        if (!isRaised && !used.equals(on.shared().started())) {
            isRaised = hasRaised(deadline);
        }
    }

    /** Those that the next attempt loads in the place of the configured ones. */
    Optional<String> libraries() {
        return libraries;
    }

    /** True when another attempt makes sense. */
    boolean remedy(OperationFailed failure, Deadline deadline) throws IOException, InterruptedException {
        if (new SlotCopies(on).withdraw(String.valueOf(failure.getMessage()))) {
            return true;
        }
        if (passesOverLibrary(String.valueOf(failure.getMessage()), deadline) || new ServedTls(on).passOver(deadline)) {
            return true;
        }
        // Once: what ALTER SYSTEM has set stays lower, however often it is raised.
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
     * Only where the server has never come up with these libraries: else each was installed, and has to be again before this node may take over. As
     * long as one is passed over, that stays so, and each start looks for it anew.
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
            // Another file may be missing, such as one that a library needs.
            boolean isPassedOver = !kept.equals(asked);
            libraries = isPassedOver ? Optional.of(kept) : libraries;
            return isPassedOver;
        } catch (OperationFailed unreadable) {
            return false;
        }
    }

    /** As the settings of all nodes name them. */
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
            // Then the server could not read its configuration either.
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
                            "started with version {} of the cluster's settings, because it did not start with version {}",
                            SettingsText.versionIn(used),
                            SettingsText.versionIn(givenUp.get()));
        }
    }

    /** The settings were not to blame: it did not start without them either. */
    void failed() throws IOException {
        if (givenUp.isPresent()) {
            on.shared().put(givenUp.get());
        }
    }
}
