package io.quorate.agent.network.peer;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.quorate.consensus.transport.AddressUpdates;
import java.net.URI;
import java.net.UnknownHostException;

/** Replaces the DNS resolver of gRPC, which drops its connections when a lookup fails. */
final class PeerResolver extends NameResolverProvider {
    private static final NameResolverProvider INSTANCE = new PeerResolver();

    /** The built-in resolver has priority 5. */
    private static final int PRIORITY = 6;

    static void install() {
        NameResolverRegistry.getDefaultRegistry().register(INSTANCE);
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return PRIORITY;
    }

    @Override
    public String getDefaultScheme() {
        return "dns";
    }

    @Override
    public NameResolver newNameResolver(URI uri, NameResolver.Args arguments) {
        String target = uri.getPath().substring(1);
        AddressUpdates updates = new AddressUpdates(target, arguments.getSynchronizationContext());
        return new NameResolver() {
            @Override
            public String getServiceAuthority() {
                return target;
            }

            @Override
            public void start(Listener2 listener) {
                updates.start(addresses -> {
                    if (addresses.isEmpty()) {
                        listener.onError(Status.UNAVAILABLE
                                .withDescription("Unable to resolve host " + target)
                                .withCause(new UnknownHostException(updates.host())));
                    } else {
                        listener.onResult(ResolutionResult.newBuilder()
                                .setAddressesOrError(StatusOr.fromValue(addresses.stream()
                                        .map(EquivalentAddressGroup::new)
                                        .toList()))
                                .build());
                    }
                });
            }

            @Override
            public void refresh() {
                updates.refresh();
            }

            @Override
            public void shutdown() {
                updates.stop();
            }
        };
    }
}
