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
 * With which of the users' settings for TLS a server does not start, and why. Pure. As text it is a file that the server reads after the users',
 * in which what works stands in their place.
 */
record TlsFaults(Map<TlsPart, String> reasons) {
    static final TlsFaults NONE = new TlsFaults(Map.of());

    private static final Set<String> CERTIFICATE_FILES = Set.of(ConfiguredTls.CERTIFICATE, ConfiguredTls.KEY);

    /** PostgreSQL shows it to superusers only. */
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

    /** The same with one more; of a part only the first reason counts. */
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

    /** The same with what PostgreSQL complains of: where that is not understood, all that users have set. */
    TlsFaults and(String complaint, ConfiguredTls configured) {
        Optional<TlsPart> blamed = TlsPart.blamedIn(complaint);
        if (blamed.isPresent()) {
            return and(blamed.get(), complaint);
        }
        TlsFaults all = this;
        for (TlsPart part : TlsPart.values()) {
            boolean isSet = part.safe().keySet().stream().anyMatch(configured.values()::containsKey);
            all = isSet && part != TlsPart.ENCRYPTION ? all.and(part, complaint) : all;
        }
        return all;
    }

    /** Those that the other has, too. */
    TlsFaults within(TlsFaults other) {
        Map<TlsPart, String> both = new EnumMap<>(TlsPart.class);
        reasons.forEach((part, reason) -> {
            if (other.has(part)) {
                both.put(part, reason);
            }
        });
        return new TlsFaults(both);
    }

    /** Whether a setting is passed over. */
    boolean covers(String name) {
        String lower = name.toLowerCase(Locale.ROOT);
        return reasons.keySet().stream().anyMatch(part -> part.safe().containsKey(lower));
    }

    /**
     * @param configured what users have set: nothing else needs another value, and may not be known to this version
     * @param certificate a file with a key and its certificate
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
            new TreeMap<>(part.safe()).forEach((name, value) -> {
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

    /** What speaks against some settings, as sentences. */
    List<String> reasonsOf(Set<String> names) {
        return Stream.of(TlsPart.values())
                .filter(part -> has(part) && part.safe().keySet().stream().anyMatch(names::contains))
                .map(reasons::get)
                .toList();
    }

    /** For people. */
    List<String> sentences() {
        List<String> sentences = new ArrayList<>();
        for (TlsPart part : TlsPart.values()) {
            if (has(part)) {
                sentences.add("PostgreSQL does not start with the settings for TLS: " + reasons.get(part) + "; "
                        + part.consequence());
            }
        }
        return sentences;
    }
}
