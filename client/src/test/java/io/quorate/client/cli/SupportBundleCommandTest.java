package io.quorate.client.cli;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.GetSupportDataRequest;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.SupportData;
import io.quorate.proto.v1.SupportServiceGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SupportBundleCommandTest {
    private static final class Service extends SupportServiceGrpc.SupportServiceImplBase {
        @Override
        public void getSupportData(GetSupportDataRequest request, StreamObserver<SupportData> reply) {
            reply.onNext(SupportData.newBuilder()
                    .setStatus(Statuses.healthy())
                    .putFiles("../name", "")
                    .build());
            reply.onCompleted();
        }
    }

    @Test
    void an_old_agent_is_named_and_files_stay_in_the_directory_of_their_node(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("bundle.zip");
        try (FakeAgent current = new FakeAgent(new Service());
                FakeAgent old = new FakeAgent()) {
            current.service()
                    .status(with(Statuses.healthy()
                            .clearMembers()
                            .addMembers(at(Statuses.primary("n1"), current))
                            .addMembers(at(Statuses.standby("n2"), old))
                            .build()));

            ClusterctlRunner.Result result = new ClusterctlRunner()
                    .endpoints(current.endpoint())
                    .run("support-bundle", "--file", file.toString(), "-o", "json");

            assertThat(result.err()).contains("the agent of n2 is too old");
            assertThat(result.out()).containsIgnoringWhitespaces("\"missing_nodes\": [\"n2\"]");
            assertThat(result.status()).isEqualTo(ExitCode.DEGRADED.number());
        }
        try (ZipFile zip = new ZipFile(file.toFile())) {
            assertThat(zip.stream().map(ZipEntry::getName))
                    .contains("quorate-support/n1/_._name", "quorate-support/missing-nodes.txt");
        }
    }

    private static MemberStatus.Builder at(MemberStatus.Builder member, FakeAgent agent) {
        return Statuses.changeRecord(
                member, record -> record.setApiAddress(agent.endpoint().toString()));
    }
}
