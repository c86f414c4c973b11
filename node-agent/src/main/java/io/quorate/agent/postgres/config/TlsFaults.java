package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigText;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The user's TLS settings that prevent the server from starting, with the reasons. The text form is a file that the
 * server reads after the user's configuration, and that overrides those settings with working values.
 */
record TlsFaults(Map<TlsPart, String> reasons) {
    static final TlsFaults NONE = new TlsFaults(Map.of());

    private static final Set<String> CERTIFICATE_FILES = Set.of(ConfiguredTls.CERTIFICATE, ConfiguredTls.KEY);

    /** Matches the passphrase command in a message. PostgreSQL shows that command only to superusers. */
    private static final Pattern SECRET = Pattern.compile("command \".*\"");

    private static final Pattern REASON = Pattern.compile("(?m)^# ([A-Z_]+): (.*)$");

    TlsFaults {
        reasons = reasons.isEmpty() ? Map.of() : Map.copyOf(new EnumMap<>(reasons));
    }

    boolean isNone() {
        return reasons.isEmpty();
    }

    boolean has(TlsPart part) {
        return reasons.containsKey(part);
    }

    /** Returns a copy with one more fault. Only the first reason for each part is kept. */
    TlsFaults and(TlsPart part, String reason) {
        Map<TlsPart, String> all = new EnumMap<>(TlsPart.class);
        all.putAll(reasons);
        all.putIfAbsent(
                part,
                SECRET.matcher(reason.replaceAll("\\s+", " "))
                        .replaceAll("ssl_passphrase_command")
                        .replaceAll("[. ]+$", ""));
        return new TlsFaults(all);
    }

    /**
     * Returns a copy with the fault that a PostgreSQL error message describes. If the message is not recognized, all
     * parts that the user has set are marked as faulty.
     */
    TlsFaults and(String serverError, ConfiguredTls configured) {
        Optional<TlsPart> blamed = TlsPart.fromError(serverError);
        if (blamed.isPresent()) {
            return and(blamed.get(), serverError);
        }
        TlsFaults all = this;
        for (TlsPart part : TlsPart.values()) {
            boolean isSet = part.fallbackValues().keySet().stream().anyMatch(configured.values()::containsKey);
            all = isSet && part != TlsPart.ENCRYPTION ? all.and(part, serverError) : all;
        }
        return all;
    }

    /** Returns the faults whose parts are also faulty in the other set. */
    TlsFaults within(TlsFaults other) {
        Map<TlsPart, String> both = new EnumMap<>(TlsPart.class);
        reasons.forEach((part, reason) -> {
            if (other.has(part)) {
                both.put(part, reason);
            }
        });
        return new TlsFaults(both);
    }

    /** Returns true if the parameter is overridden because of these faults. */
    boolean covers(String name) {
        String lower = name.toLowerCase(Locale.ROOT);
        return reasons.keySet().stream().anyMatch(part -> part.fallbackValues().containsKey(lower));
    }

    /**
     * Returns the content of the override file.
     *
     * @param configured the user's TLS settings; other parameters need no override, and may be unknown to this
     *     PostgreSQL version
     * @param certificate the file with the replacement key and certificate
     */
    String text(ConfiguredTls configured, Path certificate) {
        StringBuilder text = new StringBuilder();
        for (TlsPart part : TlsPart.values()) {
            if (!has(part)) {
                continue;
            }
            text.append("# ")
                    .append(part)
                    .append(": ")
                    .append(reasons.get(part))
                    .append('\n');
            new TreeMap<>(part.fallbackValues()).forEach((name, value) -> {
                if (CERTIFICATE_FILES.contains(name)) {
                    text.append(ConfigText.setting(name, certificate.toString()));
                } else if (part == TlsPart.ENCRYPTION || configured.values().containsKey(name)) {
                    text.append(ConfigText.setting(name, value));
                }
            });
        }
        return text.toString();
    }

    static TlsFaults in(String text) {
        Map<TlsPart, String> reasons = new EnumMap<>(TlsPart.class);
        Matcher line = REASON.matcher(text);
        while (line.find()) {
            String name = line.group(1);
            String reason = line.group(2);
            Stream.of(TlsPart.values())
                    .filter(part -> part.name().equals(name))
                    .forEach(part -> reasons.put(part, reason));
        }
        return new TlsFaults(reasons);
    }

    /** Returns the reasons of the faults that involve any of the given parameters. */
    List<String> reasonsOf(Set<String> names) {
        return Stream.of(TlsPart.values())
                .filter(part ->
                        has(part) && part.fallbackValues().keySet().stream().anyMatch(names::contains))
                .map(reasons::get)
                .toList();
    }

    /** Returns a message for each fault. */
    List<String> messages() {
        List<String> messages = new ArrayList<>();
        for (TlsPart part : TlsPart.values()) {
            if (has(part)) {
                messages.add("PostgreSQL cannot start with the configured settings for TLS: " + reasons.get(part) + "; "
                        + part.consequence());
            }
        }
        return messages;
    }
}
