package io.quorate.agent.transport;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.Caller.Role;
import io.quorate.agent.pki.Invitation;
import io.quorate.agent.pki.InvitationException;
import io.quorate.agent.pki.Trust;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Authenticates and authorizes every gRPC call. The check is made here and not in the TLS handshake, because a resumed
 * session has no full handshake, and because a failed handshake cannot carry an error message.
 */
public final class CallerGate implements ServerInterceptor {
    private static final Context.Key<Caller> CALLER = Context.key("quorate-caller");
    private static final Context.Key<Invitation> INVITED_BY = Context.key("quorate-invited-by");
    /** The header in which a joining machine, which has no certificate yet, presents its join token. */
    static final Metadata.Key<String> INVITATION =
            Metadata.Key.of("quorate-invitation", Metadata.ASCII_STRING_MARSHALLER);

    private static final String VERDICT = "quorate-verdict";
    private static final DateTimeFormatter DAY = DateTimeFormatter.ofPattern("yyyy-MM-dd", Locale.ROOT);
    private static final DateTimeFormatter MINUTE = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm", Locale.ROOT);

    private final Trust trust;
    private final String node;
    private final BooleanSupplier takesPlaintext;
    private final InstantSource clock;

    /**
     * Creates the interceptor.
     *
     * @param node the name of this node, for messages
     * @param takesPlaintext returns whether plaintext callers have full access, as they do before a cluster uses TLS
     */
    CallerGate(Trust trust, String node, BooleanSupplier takesPlaintext, InstantSource clock) {
        this.trust = trust;
        this.node = node;
        this.takesPlaintext = takesPlaintext;
        this.clock = clock;
    }

    /**
     * Returns the caller of the call that the current thread is handling, or empty if no authentication was required.
     */
    public static Optional<Caller> caller() {
        return Optional.ofNullable(CALLER.get());
    }

    /**
     * Returns the join token of the call that the current thread is handling, or empty if the caller did not use one.
     */
    public static Optional<Invitation> invitation() {
        return Optional.ofNullable(INVITED_BY.get());
    }

    /** Returns true if plaintext callers currently have full access. */
    boolean takesPlaintext() {
        return takesPlaintext.getAsBoolean();
    }

    /**
     * Returns true if the peer of this session has authenticated as a node of the cluster, or as a user whose
     * certificate has not expired.
     */
    boolean knows(SSLSession session) {
        return certificate(session)
                .filter(shown -> verdict(session, shown)
                        .caller()
                        .filter(caller -> ended(caller, shown).isEmpty())
                        .isPresent())
                .isPresent();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (session == null) {
            return takesPlaintext()
                    ? next.startCall(call, headers)
                    : refuse(
                            call,
                            Status.UNAUTHENTICATED,
                            node + " accepts only TLS connections: specify a client certificate file with --access, or run the command on a node. An agent needs the secrets of" + " this cluster and must not set 'transport: plaintext'");
        }
        Optional<X509Certificate> shown = certificate(session);
        String invitation = headers.get(INVITATION);
        if (shown.isEmpty() && invitation != null) {
            return welcome(invitation, call, headers, next);
        }
        if (shown.isEmpty()) {
            return refuse(
                    call,
                    Status.UNAUTHENTICATED,
                    node + " requires a client certificate: specify a client certificate file with --access, or run the command on a node");
        }
        Trust.Verdict verdict = verdict(session, shown.get());
        if (verdict.caller().isEmpty()) {
            return refuse(call, Status.UNAUTHENTICATED, "the client certificate " + verdict.refusal());
        }
        Caller caller = verdict.caller().get();
        return pass(Context.current(), caller, ended(caller, shown.get()), call, headers, next);
    }

    /**
     * Authenticates a call by its join token. This is done only over TLS; a plaintext caller is not asked for a token
     * and receives no secrets.
     */
    private <Q, A> ServerCall.Listener<Q> welcome(
            String invitation, ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        try {
            Invitation shown = Invitation.parse(invitation);
            Caller caller = trust.judge(shown, node, clock.instant());
            Context invited = Context.current().withValue(INVITED_BY, shown);
            return pass(invited, caller, Optional.empty(), call, headers, next);
        } catch (InvitationException e) {
            return refuse(call, Status.UNAUTHENTICATED, String.valueOf(e.getMessage()));
        }
    }

    private static <Q, A> ServerCall.Listener<Q> pass(
            Context context,
            Caller caller,
            Optional<Status> ended,
            ServerCall<Q, A> call,
            Metadata headers,
            ServerCallHandler<Q, A> next) {
        Optional<Status> refusal =
                ended.or(() -> forbidden(caller, call.getMethodDescriptor().getFullMethodName()));
        return refusal.isPresent()
                ? refuse(call, refusal.get(), String.valueOf(refusal.get().getDescription()))
                : Contexts.interceptCall(context.withValue(CALLER, caller), call, headers, next);
    }

    /**
     * Returns an error status if the caller's certificate has expired. Expiry is checked only for users, because a
     * wrong clock must not lock a node out of its cluster.
     */
    private Optional<Status> ended(Caller caller, X509Certificate certificate) {
        Instant now = clock.instant();
        Optional<Instant> end = caller.role() == Role.NODE ? Optional.empty() : Trust.ended(certificate, now);
        return end.map(day -> Status.UNAUTHENTICATED.withDescription("the client certificate of " + caller.name() + " expired on " + DAY.format(day.atOffset(ZoneOffset.UTC)) + " (the time on " + node + " is " + MINUTE.format(now.atOffset(ZoneOffset.UTC)) + " UTC): to issue a new one, run this on a node: quorate-agent access " + caller.name()));
    }

    private static Optional<Status> forbidden(Caller caller, String method) {
        Set<Role> allowed = Permissions.of(method);
        if (allowed.contains(caller.role())) {
            return Optional.empty();
        }
        String name = method.substring(method.indexOf('/') + 1);
        // A restore uses the same method, and the request has not been read yet.
        String what = name.equals("UpgradeServer") ? "a restore or a change of the major version" : name;
        return Optional.of(Status.PERMISSION_DENIED.withDescription(caller.sentence() + ": " + what + " requires " + (allowed.contains(Role.OPERATOR) ? "the operator role" : "the node role")));
    }

    private static Optional<X509Certificate> certificate(SSLSession session) {
        try {
            return session.getPeerCertificates()[0] instanceof X509Certificate certificate
                    ? Optional.of(certificate)
                    : Optional.empty();
        } catch (SSLPeerUnverifiedException nobody) {
            return Optional.empty();
        }
    }

    /** Verifies the certificate. The result is cached in the session, because the signature cannot change. */
    private Trust.Verdict verdict(SSLSession session, X509Certificate certificate) {
        if (session.getValue(VERDICT) instanceof Trust.Verdict known) {
            return known;
        }
        Trust.Verdict verdict = trust.judge(certificate);
        session.putValue(VERDICT, verdict);
        return verdict;
    }

    private static <Q, A> ServerCall.Listener<Q> refuse(ServerCall<Q, A> call, Status status, String reason) {
        call.close(status.withDescription(reason), new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
