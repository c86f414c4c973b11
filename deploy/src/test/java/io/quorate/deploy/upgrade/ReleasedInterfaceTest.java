package io.quorate.deploy.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.quorate.deploy.manual.CommandModels;
import io.quorate.deploy.upgrade.ReleasedInterface.Kind;
import io.quorate.proto.v1.AddScheduledRequest;
import io.quorate.proto.v1.DeclareDownRequest;
import io.quorate.proto.v1.ExplainGapsRequest;
import io.quorate.proto.v1.FoundCluster;
import io.quorate.proto.v1.GetRetainedRequest;
import io.quorate.proto.v1.GetStatusRequest;
import io.quorate.proto.v1.GetSupportDataRequest;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MoveMemberRequest;
import io.quorate.proto.v1.NodeSlots;
import io.quorate.proto.v1.PoolReport;
import io.quorate.proto.v1.ProbeRequest;
import io.quorate.proto.v1.PromoteClusterRequest;
import io.quorate.proto.v1.ReadImageRequest;
import io.quorate.proto.v1.RevokeAccessRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;

/** Checks the part of the released interface that needs no running cluster. {@link ReleasedClusterIT} checks the rest. */
class ReleasedInterfaceTest {
    private static final List<FileDescriptor> PROTO_FILES = List.of(
            GetStatusRequest.getDescriptor().getFile(),
            Member.getDescriptor().getFile(),
            FoundCluster.getDescriptor().getFile(),
            ProbeRequest.getDescriptor().getFile(),
            RevokeAccessRequest.getDescriptor().getFile(),
            MoveMemberRequest.getDescriptor().getFile(),
            AddScheduledRequest.getDescriptor().getFile(),
            ReadImageRequest.getDescriptor().getFile(),
            DeclareDownRequest.getDescriptor().getFile(),
            PromoteClusterRequest.getDescriptor().getFile(),
            GetRetainedRequest.getDescriptor().getFile(),
            NodeSlots.getDescriptor().getFile(),
            GetSupportDataRequest.getDescriptor().getFile(),
            ExplainGapsRequest.getDescriptor().getFile(),
            PoolReport.getDescriptor().getFile());

    @Test
    void every_released_command_exists() {
        assertThat(ReleasedInterface.names(Kind.COMMAND)).isSubsetOf(commands().keySet());
    }

    @Test
    void every_released_option_exists() {
        List<String> options = new ArrayList<>();
        commands()
                .forEach(
                        (name, command) -> command.optionsMap().keySet().forEach(key -> options.add(name + " " + key)));

        assertThat(ReleasedInterface.names(Kind.FLAG)).isSubsetOf(options);
    }

    @Test
    void every_released_grpc_method_exists() {
        List<String> methods = PROTO_FILES.stream()
                .flatMap(file -> file.getServices().stream())
                .flatMap(service -> service.getMethods().stream())
                .map(method -> method.getService().getName() + "." + method.getName())
                .toList();

        assertThat(ReleasedInterface.names(Kind.RPC)).isSubsetOf(methods);
    }

    @Test
    void every_released_protobuf_field_and_enum_value_keeps_its_name_and_number() {
        List<String> numbered = new ArrayList<>();
        for (FileDescriptor file : PROTO_FILES) {
            file.getMessageTypes().forEach(message -> collectNumbers(message.getName(), message, numbered));
            file.getEnumTypes().forEach(type -> collectNumbers(type.getName(), type, numbered));
        }

        assertThat(ReleasedInterface.names(Kind.PROTO)).isSubsetOf(numbered);
    }

    /** The list names the members of nested types after the outermost message. */
    private static void collectNumbers(String outermost, Descriptor message, List<String> numbered) {
        message.getFields().forEach(field -> numbered.add(outermost + "." + field.getName() + "=" + field.getNumber()));
        message.getNestedTypes().forEach(nested -> collectNumbers(outermost, nested, numbered));
        message.getEnumTypes().forEach(nested -> collectNumbers(outermost, nested, numbered));
    }

    private static void collectNumbers(String outermost, EnumDescriptor type, List<String> numbered) {
        type.getValues().forEach(value -> numbered.add(outermost + "." + value.getName() + "=" + value.getNumber()));
    }

    /** Returns the commands of both programs by the words that invoke them. Aliases and hidden commands are included. */
    static Map<String, CommandSpec> commands() {
        Map<String, CommandSpec> commands = new HashMap<>();
        collect("quorate-agent", CommandModels.of("quorate-agent"), commands);
        collect("clusterctl", CommandModels.of("clusterctl"), commands);
        return commands;
    }

    private static void collect(String words, CommandSpec command, Map<String, CommandSpec> commands) {
        commands.put(words, command);
        command.subcommands().forEach((name, sub) -> collect(words + " " + name, sub.getCommandSpec(), commands));
    }
}
