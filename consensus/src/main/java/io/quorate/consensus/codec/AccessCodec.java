package io.quorate.consensus.codec;

import io.quorate.consensus.command.RecordCertificate;
import io.quorate.consensus.command.UpdateRotation;
import io.quorate.consensus.model.AccessState;
import io.quorate.consensus.model.AuthorityRotation;
import io.quorate.consensus.model.ClientCertificate;
import io.quorate.consensus.model.Revocation;
import io.quorate.proto.v1.AccessStatus;

/** Converts client certificates, revocations and rotations of the certificate authority to and from protobuf. */
public final class AccessCodec {
    private AccessCodec() {}

    /** Returns the state as clients see it, with the revocation of each certificate. */
    public static AccessStatus toStatus(AccessState state) {
        AccessStatus.Builder status = AccessStatus.newBuilder().setRotatedTo(state.rotatedTo());
        for (ClientCertificate certificate : state.certificates()) {
            AccessStatus.Entry.Builder entry = status.addCertificatesBuilder().setCertificate(toProto(certificate));
            state.revocationOf(certificate).ifPresent(revocation -> entry.setRevocation(toProto(revocation)));
        }
        state.revocations().forEach(revocation -> status.addRevocations(toProto(revocation)));
        state.rotation().ifPresent(rotation -> status.setRotation(toProto(rotation)));
        return status.build();
    }

    static io.quorate.proto.v1.AccessState toProto(AccessState state) {
        var message = io.quorate.proto.v1.AccessState.newBuilder().setRotatedTo(state.rotatedTo());
        state.certificates().forEach(certificate -> message.addCertificates(toProto(certificate)));
        state.revocations().forEach(revocation -> message.addRevocations(toProto(revocation)));
        state.rotation().ifPresent(rotation -> message.setRotation(toProto(rotation)));
        return message.build();
    }

    public static io.quorate.proto.v1.ClientCertificate toProto(ClientCertificate certificate) {
        return io.quorate.proto.v1.ClientCertificate.newBuilder()
                .setSerial(certificate.serial())
                .setName(certificate.name())
                .setViewer(certificate.isViewer())
                .setPool(certificate.isPool())
                .setIssuedAtMs(certificate.issuedAtMs())
                .setExpiresAtMs(certificate.expiresAtMs())
                .setAuthority(certificate.authority())
                .build();
    }

    public static io.quorate.proto.v1.Revocation toProto(Revocation revocation) {
        return io.quorate.proto.v1.Revocation.newBuilder()
                .setName(revocation.name())
                .setSerial(revocation.serial())
                .setAtMs(revocation.atMs())
                .setRequestedBy(revocation.requestedBy())
                .build();
    }

    public static io.quorate.proto.v1.AuthorityRotation toProto(AuthorityRotation rotation) {
        return io.quorate.proto.v1.AuthorityRotation.newBuilder()
                .setStep(toProto(rotation.step()))
                .setAuthority(rotation.authority())
                .addAllPrevious(rotation.previous())
                .setEarlierRevocations(rotation.earlierRevocations())
                .build();
    }

    public static io.quorate.proto.v1.AuthorityRotation.Step toProto(AuthorityRotation.Step step) {
        return io.quorate.proto.v1.AuthorityRotation.Step.valueOf("STEP_" + step.name());
    }

    static io.quorate.proto.v1.RecordCertificate toProto(RecordCertificate command) {
        return io.quorate.proto.v1.RecordCertificate.newBuilder()
                .setCertificate(toProto(command.certificate()))
                .setAtMs(command.atMs())
                .build();
    }

    static io.quorate.proto.v1.UpdateRotation toProto(UpdateRotation command) {
        var message =
                io.quorate.proto.v1.UpdateRotation.newBuilder().setLastRaftIncarnation(command.lastRaftIncarnation());
        command.before().ifPresent(rotation -> message.setBefore(toProto(rotation)));
        command.after().ifPresent(rotation -> message.setAfter(toProto(rotation)));
        return message.build();
    }

    static AccessState fromProto(io.quorate.proto.v1.AccessState message) throws CodecException {
        return new AccessState(
                Fields.list(message.getCertificatesList(), AccessCodec::fromProto),
                Fields.list(message.getRevocationsList(), AccessCodec::fromProto),
                Fields.optional(message.hasRotation(), message.getRotation(), AccessCodec::fromProto),
                message.getRotatedTo());
    }

    static RecordCertificate fromProto(io.quorate.proto.v1.RecordCertificate message) throws CodecException {
        return new RecordCertificate(fromProto(message.getCertificate()), message.getAtMs());
    }

    static UpdateRotation fromProto(io.quorate.proto.v1.UpdateRotation message) throws CodecException {
        return new UpdateRotation(
                Fields.optional(message.hasBefore(), message.getBefore(), AccessCodec::fromProto),
                Fields.optional(message.hasAfter(), message.getAfter(), AccessCodec::fromProto),
                message.getLastRaftIncarnation());
    }

    static Revocation fromProto(io.quorate.proto.v1.Revocation message) throws CodecException {
        return new Revocation(
                Fields.text("name in the revocation", message.getName()),
                message.getSerial(),
                message.getAtMs(),
                message.getRequestedBy());
    }

    private static ClientCertificate fromProto(io.quorate.proto.v1.ClientCertificate message) throws CodecException {
        return new ClientCertificate(
                Fields.text("serial number of the client certificate", message.getSerial()),
                Fields.text("name in the client certificate", message.getName()),
                message.getViewer(),
                message.getIssuedAtMs(),
                message.getExpiresAtMs(),
                message.getAuthority(),
                message.getPool());
    }

    private static AuthorityRotation fromProto(io.quorate.proto.v1.AuthorityRotation message) throws CodecException {
        AuthorityRotation.Step step =
                Fields.constant("step of the rotation", AuthorityRotation.Step.values(), message.getStep());
        return Fields.checked(
                "rotation of the certificate authority",
                () -> new AuthorityRotation(
                        step, message.getAuthority(), message.getPreviousList(), message.getEarlierRevocations()));
    }
}
