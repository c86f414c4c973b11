package io.quorate.agent.network.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.quorate.agent.pki.Caller.Role;
import io.quorate.proto.v1.AccessServiceGrpc;
import io.quorate.proto.v1.AgentRestartServiceGrpc;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.DeclareDownServiceGrpc;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.PoolServiceGrpc;
import io.quorate.proto.v1.RetainedServiceGrpc;
import io.quorate.proto.v1.RewindSourceServiceGrpc;
import io.quorate.proto.v1.ScheduleServiceGrpc;
import io.quorate.proto.v1.StandbyClusterServiceGrpc;
import io.quorate.proto.v1.StandbyImageServiceGrpc;
import io.quorate.proto.v1.SupportServiceGrpc;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PermissionsTest {
    static final List<ServiceDescriptor> SERVICES = List.of(
            ClusterServiceGrpc.getServiceDescriptor(),
            ScheduleServiceGrpc.getServiceDescriptor(),
            DeclareDownServiceGrpc.getServiceDescriptor(),
            AgentRestartServiceGrpc.getServiceDescriptor(),
            AccessServiceGrpc.getServiceDescriptor(),
            PeerServiceGrpc.getServiceDescriptor(),
            RetainedServiceGrpc.getServiceDescriptor(),
            SupportServiceGrpc.getServiceDescriptor(),
            StandbyClusterServiceGrpc.getServiceDescriptor(),
            StandbyImageServiceGrpc.getServiceDescriptor(),
            RewindSourceServiceGrpc.getServiceDescriptor(),
            PoolServiceGrpc.getServiceDescriptor());

    @Test
    void only_an_operator_may_delete_retained_data() {
        assertThat(Permissions.of(RetainedServiceGrpc.getDeleteRetainedMethod().getFullMethodName()))
                .containsExactly(Role.OPERATOR);
    }

    @Test
    void only_a_node_may_read_the_standby_image() {
        assertThat(Permissions.of(StandbyImageServiceGrpc.getReadImageMethod().getFullMethodName()))
                .containsExactly(Role.NODE);
    }

    @Test
    void only_a_node_may_send_a_certificate_authority() {
        assertThat(List.of(AccessServiceGrpc.getStoreAuthorityMethod(), AccessServiceGrpc.getApplyRotationStepMethod()))
                .allSatisfy(method ->
                        assertThat(Permissions.of(method.getFullMethodName())).containsExactly(Role.NODE));
    }

    @Test
    void every_rpc_method_has_an_entry_in_the_permission_table() {
        Set<String> methods = SERVICES.stream()
                .flatMap(service -> service.getMethods().stream())
                .map(MethodDescriptor::getFullMethodName)
                .collect(Collectors.toSet());

        assertThat(Permissions.known()).isEqualTo(methods);
    }

    @Test
    void a_viewer_may_call_only_read_only_methods() {
        Stream<String> allowed = Permissions.known().stream()
                .filter(method -> Permissions.of(method).contains(Role.VIEWER))
                .map(method -> method.substring(method.indexOf('/') + 1));

        assertThat(allowed).allMatch(method -> method.matches("(Get|Explain|Check).*"));
    }
}
