package io.quorate.agent.app.cli;

import io.quorate.agent.config.ConnectionString;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.Secrets;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin;
import io.quorate.consensus.model.SourceLogin.ClearText;
import io.quorate.consensus.model.SourceLogin.Verification;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options with which {@code init} and {@code import} configure a standby cluster. */
final class StandbyClusterOptions {
    @Option(
            names = "--source",
            paramLabel = "CONNINFO",
            description =
                    "Create a standby cluster that follows these hosts, such as 'host=db1,db2,db3 port=5432'. The string can have sslmode, sslrootcert, sslcert and sslkey. Give 'init' the password of the source's role quorate_replication in PGPASSWORD or in the string.")
    private @Nullable String conninfo;

    @Option(
            names = "--source-stanza",
            paramLabel = "NAME",
            description =
                    "The source's pgBackRest stanza, from which the nodes read backups and WAL. They never write to it.")
    private String stanza = "";

    @Option(
            names = "--source-repository",
            paramLabel = "DIRECTORY",
            description = "Directory with that stanza. Default: the repository in pgBackRest's configuration file.")
    private String repository = "";

    Optional<Source> source(CommandLine command) {
        if (conninfo == null && !(stanza + repository).isEmpty()) {
            throw new ParameterException(command, "--source-stanza and --source-repository require --source");
        }
        try {
            return Optional.ofNullable(conninfo)
                    .map(text -> ConnectionString.parse(text)
                            .requireReplicationRole()
                            .toSource(stanza, repository));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command, "--source: " + e.getMessage(), e);
        }
    }

    /** Returns true if there is a source, and the operator has left it to Quorate whether to require TLS. */
    boolean leavesTlsOpen() {
        return conninfo != null && ConnectionString.parse(conninfo).leavesTlsOpen();
    }

    /** Returns true if the file has this source, to which an earlier run may have added the requirement of TLS. */
    boolean matches(Source given, Optional<Source> configured) {
        return configured
                .filter(other -> other.equals(given) || (leavesTlsOpen() && other.equals(given.requiringTls())))
                .isPresent();
    }

    /** Returns the settings for the agent configuration file. */
    static Map<String, String> settings(Source source) {
        Map<String, String> settings = new TreeMap<>(Map.of(
                "source.hosts",
                String.join(",", source.hosts()),
                "source.require_tls",
                source.requiresTls() ? "true" : "",
                "source.stanza",
                source.stanza(),
                "source.repository",
                source.repository()));
        SourceLogin login = source.login();
        settings.put("source.ca_file", login.rootCertificate());
        settings.put("source.verify_host_name", login.verification() == Verification.CA ? "false" : "");
        settings.put("source.cert_file", login.certificate());
        settings.put("source.key_file", login.key());
        settings.put("source.allow_cleartext", login.clearText() == ClearText.ALLOWED ? "true" : "");
        settings.values().removeIf(String::isEmpty);
        return settings;
    }

    /** Returns the password of the source, which becomes the cluster's replication password. */
    String password(Map<String, String> environment, Path secrets) throws NewSecrets.RefusedException {
        Optional<String> given = Optional.ofNullable(conninfo)
                .flatMap(text -> ConnectionString.parse(text).value("password"))
                .or(() -> Optional.ofNullable(environment.get("PGPASSWORD")));
        if (given.filter(text -> text.lines().count() != 1 || !text.equals(text.strip()))
                .isPresent()) {
            throw new NewSecrets.RefusedException(
                    "invalid password of the source: expected one line without spaces at its ends");
        }
        try {
            return given.isPresent() ? given.get() : new Secrets(secrets).replicationPassword();
        } catch (OperationFailed e) {
            throw new NewSecrets.RefusedException(
                    "set PGPASSWORD to the password of the source's role " + UpstreamConfig.REPLICATION_ROLE
                            + ", which a Quorate cluster keeps in replication.password (" + e.getMessage() + ")");
        }
    }
}
