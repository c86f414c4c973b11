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
 * The TLS parameters that users have set in the node's own configuration file, in the cluster-wide parameters, and with
 * ALTER SYSTEM.
 *
 * @param values the values by lower-case name, as the next server start will use them
 */
record ConfiguredTls(Map<String, String> values) {
    private static final String PREFIX = "ssl";
    static final String CERTIFICATE = "ssl_cert_file";
    static final String KEY = "ssl_key_file";
    private static final Set<String> ON = Set.of("on", "true", "tru", "tr", "t", "yes", "ye", "y", "1");

    /** The default name of the certificate file in PostgreSQL. */
    private static final String DEFAULT_CERTIFICATE = "server.crt";

    /** The parameters that name a file or a directory. */
    private static final List<String> PATH_PARAMETERS =
            List.of(CERTIFICATE, KEY, "ssl_ca_file", "ssl_crl_file", "ssl_crl_dir", "ssl_dh_params_file");

    ConfiguredTls {
        values = Map.copyOf(values);
    }

    /**
     * Reads the TLS parameters from all three sources.
     *
     * @param shared the file with the cluster-wide parameters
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
     * Returns the default TLS parameters, which are placed before the user's configuration. If the user has configured
     * a certificate, or has one at PostgreSQL's default path, that certificate and its key stay in use.
     *
     * @param own the file with this node's key and certificate; without it, PostgreSQL's defaults apply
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
        return isSet || (isSwitchedOn() && Files.exists(data.resolve(DEFAULT_CERTIFICATE)));
    }

    /**
     * Returns true if TLS is disabled.
     *
     * @param hasOwn true if the node has its own certificate, in which case TLS is enabled unless the user disables it
     */
    boolean isOff(boolean hasOwn) {
        return values.containsKey(PREFIX) ? !isSwitchedOn() : !hasOwn;
    }

    private boolean isSwitchedOn() {
        return ON.contains(values.getOrDefault(PREFIX, "").toLowerCase(Locale.ROOT));
    }

    /** Returns the user's certificate, or empty if there is none or the user has disabled TLS. */
    Optional<Path> certificate(Path data) {
        return !isOff(true) && hasCertificate(data)
                ? resolve(values.getOrDefault(CERTIFICATE, DEFAULT_CERTIFICATE), data)
                : Optional.empty();
    }

    /** Returns the files and directories that the server reads for TLS. */
    List<Path> paths(Path data) {
        List<Path> paths = new ArrayList<>();
        certificate(data).ifPresent(paths::add);
        PATH_PARAMETERS.stream()
                .filter(values::containsKey)
                .map(values::get)
                .filter(name -> !name.isEmpty())
                .forEach(name -> resolve(name, data).ifPresent(paths::add));
        return paths;
    }

    private static Optional<Path> resolve(String name, Path data) {
        try {
            return Optional.of(data.resolve(name));
        } catch (InvalidPathException inThisLocale) {
            return Optional.empty();
        }
    }
}
