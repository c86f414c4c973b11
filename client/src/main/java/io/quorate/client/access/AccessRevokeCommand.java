package io.quorate.client.access;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.UsageException;
import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.proto.v1.ClientCertificate;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeAccess;
import io.quorate.proto.v1.Revocation;
import io.quorate.proto.v1.RevokeAccessReply;
import io.quorate.proto.v1.RevokeAccessRequest;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Revokes client certificates, and waits until every member enforces the revocation. */
@Command(
        name = "revoke",
        sortOptions = false,
        description = {
            "Revoke the client certificates of a user or program on all nodes, and close their connections.",
            "A revocation cannot be undone. Certificates that are issued for the same name afterwards are valid."
        },
        footer = {"  clusterctl access revoke alice", "  clusterctl access revoke bob --unlisted"})
final class AccessRevokeCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NAME", description = "The name that 'clusterctl access list' shows.")
    private String name = "";

    @Option(
            names = "--serial",
            paramLabel = "SERIAL",
            description = "Revoke only the certificate with this serial number. Default: all certificates of NAME.")
    private @Nullable String serial;

    @Option(names = "--unlisted", description = "Accept a name for which no certificate is listed.")
    private boolean isUnlisted;

    @Mixin
    private final ConfirmationOptions confirmation = new ConfirmationOptions();

    AccessRevokeCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        // An unset shell variable must not widen the request to all certificates.
        if (serial != null && serial.isEmpty()) {
            throw new UsageException(
                    "invalid value \"\" for --serial: expected a serial number from 'clusterctl access list'");
        }
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            FormatWait.await(invocation, client),
                            status -> invocation.report(send(client, true), plan -> revoke(client, status, plan)))
                    .number();
        }
    }

    private Outcome<RevokeAccessReply> send(ClusterClient client, boolean isDryRun) {
        return client.revokeAccess(
                RevokeAccessRequest.newBuilder()
                        .setName(name)
                        .setSerial(serial == null ? "" : serial)
                        .setUnlisted(isUnlisted)
                        .setRequestedBy(Requester.name())
                        .setDryRun(isDryRun)
                        .build(),
                invocation.atLeast(TIMEOUT));
    }

    private ExitCode revoke(ClusterClient client, ClusterStatus status, RevokeAccessReply plan) {
        String subject = AccessListText.subject(plan.getRevocation());
        if (name.equals("operator")) {
            invocation.progress(
                    "warning: this does not revoke operator.pem of a node, or a copy of it: run 'clusterctl access rotate-ca' for that");
        }
        if (confirmation.isDryRun()) {
            invocation.result(
                    () -> json(plan, Set.of()), () -> subject + " can be revoked (dry run, nothing was changed)\n");
            return ExitCode.OK;
        }
        if (Confirmation.isNeeded(invocation, spec.commandLine(), confirmation)
                && !Confirmation.isGiven(
                        invocation, "Revoke " + subject + " in cluster " + status.getCluster() + "?")) {
            return ExitCode.REFUSED;
        }
        return invocation.report(send(client, false), reply -> {
            Set<String> unconfirmed = awaitMembers(client, status, reply.getRevocation());
            invocation.result(
                    () -> json(reply, unconfirmed),
                    () -> unconfirmed.isEmpty()
                            ? "revoked " + subject + " on all nodes\n"
                            : "revoked " + subject + ", but " + String.join(", ", unconfirmed)
                                    + " did not confirm it; a node enforces the revocation as soon as it has contact with the majority\n");
            return unconfirmed.isEmpty() ? ExitCode.OK : ExitCode.OUTCOME_UNKNOWN;
        });
    }

    /** Returns the members that have not confirmed the revocation in time. */
    private Set<String> awaitMembers(ClusterClient client, ClusterStatus status, Revocation revocation) {
        Revocation stored = revocation.toBuilder().clearRequestedBy().build();
        Set<String> unconfirmed = new TreeSet<>();
        status.getMembersList()
                .forEach(member -> unconfirmed.add(member.getMember().getName()));
        ProgressWait wait = invocation.progressWait(TIMEOUT);
        wait.until(() -> client.nodeAccess(status, unconfirmed, wait.requestTimeout(NODE_TIMEOUT)), answers -> {
            unconfirmed.removeIf(node -> answers.get(node) instanceof Outcome.Done<NodeAccess> done
                    && done.value().getRevocationsList().contains(stored));
            return ProgressWait.anyOf(unconfirmed.stream()
                    .map(node -> node + " has not confirmed the revocation")
                    .toList());
        });
        return unconfirmed;
    }

    private String json(RevokeAccessReply reply, Set<String> unconfirmed) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("name", name);
            fields.field("serial", DisplayNames.orNull(reply.getRevocation().getSerial()));
            fields.texts(
                    "certificates",
                    reply.getCertificatesList().stream()
                            .map(ClientCertificate::getSerial)
                            .toList());
            fields.texts("unconfirmed_nodes", unconfirmed);
            fields.field("dry_run", confirmation.isDryRun());
        }));
    }
}
