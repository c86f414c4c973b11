package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * What users have said of TLS: in the node's own file, in the settings of all nodes, and by ALTER SYSTEM. Pure, once it is read.
 *
 * @param values by name in lower case, as the next start takes them
 */
record ConfiguredTls(Map<String, String> values) {
    private static final String PREFIX = "ssl";
    static final String CERTIFICATE = "ssl_cert_file";
    static final String KEY = "ssl_key_file";
    private static final Set<String> ON = Set.of("on", "true", "tru", "tr", "t", "yes", "ye", "y", "1");

    /** Where PostgreSQL looks for a certificate when nobody says where it is. */
    private static final String USUAL_CERTIFICATE = "server.crt";

    /** Parameters that name a file or a directory. */
    private static final List<String> PLACES =
            List.of(CERTIFICATE, KEY, "ssl_ca_file", "ssl_crl_file", "ssl_crl_dir", "ssl_dh_params_file");

    ConfiguredTls {
        values = Map.copyOf(values);
    }

    /**
     * @param shared the file with the settings that are the same on all nodes
     * @param data the data directory
     */
    static ConfiguredTls read(Path userConfig, Path shared, Path data) throws IOException {
        Map<String, String> values = new TreeMap<>();
        for (Path file : List.of(userConfig, shared, data.resolve(ServerFiles.AUTO_CONFIG))) {
            for (ConfigTree.Line line : ConfigTree.linesOf(file)) {
                String name = line.content().name();
                if (name.equals(PREFIX) || name.startsWith(PREFIX + "_")) {
                    values.put(name, RawText.readable(line.content().value()));
                }
            }
        }
        return new ConfiguredTls(values);
    }

    /**
     * What stands before the users' lines. Who has set a certificate, or has one where PostgreSQL looks for it, keeps it, and the key that goes
     * with it.
     *
     * @param own this node's key and certificate; without them PostgreSQL's defaults hold
     */
    String defaults(Optional<Path> own, Path data) {
        if (own.isEmpty()) {
            return "";
        }
        String place = hasCertificate(data) ? "" : pair(own.get());
        return ConfigText.setting(PREFIX, "on") + place;
    }

    private static String pair(Path file) {
        return ConfigText.setting(CERTIFICATE, file.toString()) + ConfigText.setting(KEY, file.toString());
    }

    private boolean hasCertificate(Path data) {
        boolean isSet = values.containsKey(CERTIFICATE) || values.containsKey(KEY);
        return isSet || (isSwitchedOn() && Files.exists(data.resolve(USUAL_CERTIFICATE)));
    }

    /** @param hasOwn the node has a certificate: then it is on unless somebody says otherwise */
    boolean isOff(boolean hasOwn) {
        return values.containsKey(PREFIX) ? !isSwitchedOn() : !hasOwn;
    }

    private boolean isSwitchedOn() {
        return ON.contains(values.getOrDefault(PREFIX, "").toLowerCase(Locale.ROOT));
    }

    /** The users' certificate; empty when they have none, or want no TLS. */
    Optional<Path> certificate(Path data) {
        return !isOff(true) && hasCertificate(data)
                ? place(values.getOrDefault(CERTIFICATE, USUAL_CERTIFICATE), data)
                : Optional.empty();
    }

    /** Files and directories that the server reads for this. */
    List<Path> places(Path data) {
        List<Path> places = new ArrayList<>();
        certificate(data).ifPresent(places::add);
        PLACES.stream()
                .filter(values::containsKey)
                .map(values::get)
                .filter(name -> !name.isEmpty())
                .forEach(name -> place(name, data).ifPresent(places::add));
        return places;
    }

    private static Optional<Path> place(String name, Path data) {
        try {
            return Optional.of(data.resolve(name));
        } catch (InvalidPathException inThisLocale) {
            return Optional.empty();
        }
    }
}
