package io.quorate.client.access;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.TextTable;
import io.quorate.proto.v1.AccessStatus;
import io.quorate.proto.v1.AuthorityRotation;
import io.quorate.proto.v1.ClientCertificate;
import io.quorate.proto.v1.Revocation;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Formats the list of client certificates.
 *
 * @param clock formats milliseconds since 1970
 */
record AccessListText(AccessStatus access, long nowMs, LongFunction<String> clock) {

    String table() {
        TextTable table = new TextTable(List.of("NAME", "ROLE", "STATE", "EXPIRES", "CA", "SERIAL"), Set.of());
        for (AccessStatus.Entry entry : sorted()) {
            ClientCertificate certificate = entry.getCertificate();
            table.add(Stream.of(
                            certificate.getName(),
                            role(certificate),
                            state(entry),
                            clock.apply(certificate.getExpiresAtMs()),
                            certificate.getAuthority(),
                            certificate.getSerial())
                    .map(TextTable.Cell::new)
                    .toList());
        }
        StringBuilder notes = new StringBuilder();
        for (Revocation revocation : access.getRevocationsList()) {
            notes.append(revocation.getRequestedBy() + " revoked " + subject(revocation) + " on "
                    + clock.apply(revocation.getAtMs()) + "\n");
        }
        if (access.hasRotation()) {
            notes.append("a rotation to certificate authority "
                    + access.getRotation().getAuthority() + " is in progress: " + step(access.getRotation()) + "\n");
        }
        return (access.getCertificatesCount() == 0 ? "no client certificate is listed\n" : table.render())
                + (notes.isEmpty() ? "" : "\n" + notes);
    }

    String json() {
        return JsonText.of(json -> json.object(top -> {
            top.array("certificates", all -> {
                for (AccessStatus.Entry entry : sorted()) {
                    all.object(fields -> write(fields, entry));
                }
            });
            top.array("revocations", all -> {
                for (Revocation revocation : access.getRevocationsList()) {
                    all.object(fields -> write(fields, revocation));
                }
            });
            if (access.hasRotation()) {
                top.object("rotation", fields -> {
                    fields.field("authority", access.getRotation().getAuthority());
                    fields.field("step", step(access.getRotation()));
                });
            } else {
                top.nullField("rotation");
            }
        }));
    }

    private void write(JsonText json, AccessStatus.Entry entry) throws IOException {
        ClientCertificate certificate = entry.getCertificate();
        json.field("name", certificate.getName());
        json.field("role", role(certificate));
        json.field("state", state(entry));
        json.field("issued_at", certificate.getIssuedAtMs() == 0 ? null : clock.apply(certificate.getIssuedAtMs()));
        json.field("expires_at", clock.apply(certificate.getExpiresAtMs()));
        json.field("authority", certificate.getAuthority());
        json.field("serial", certificate.getSerial());
    }

    private void write(JsonText json, Revocation revocation) throws IOException {
        json.field("name", revocation.getName());
        json.field("serial", DisplayNames.orNull(revocation.getSerial()));
        json.field("at", clock.apply(revocation.getAtMs()));
        json.field("requested_by", DisplayNames.orNull(revocation.getRequestedBy()));
    }

    static String subject(Revocation revocation) {
        return revocation.getSerial().isEmpty()
                ? "all client certificates of " + revocation.getName()
                : "client certificate " + revocation.getSerial() + " of " + revocation.getName();
    }

    private List<AccessStatus.Entry> sorted() {
        return access.getCertificatesList().stream()
                .sorted(Comparator.comparing(entry -> entry.getCertificate().getName()))
                .toList();
    }

    private String state(AccessStatus.Entry entry) {
        if (entry.hasRevocation()) {
            return "revoked";
        }
        return entry.getCertificate().getExpiresAtMs() < nowMs ? "expired" : "valid";
    }

    private static String role(ClientCertificate certificate) {
        if (certificate.getPool()) {
            return "pool";
        }
        return certificate.getViewer() ? "viewer" : "operator";
    }

    private static String step(AuthorityRotation rotation) {
        return rotation.getStep().name().replace("STEP_", "").toLowerCase(Locale.ROOT);
    }
}
