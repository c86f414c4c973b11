package io.quorate.consensus.codec;

import static io.quorate.consensus.model.ClusterStates.data;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import io.quorate.consensus.command.ClusterCommand.ChangeMember;
import io.quorate.consensus.command.CommandSamples;
import io.quorate.consensus.model.Member;
import io.quorate.proto.v1.ChangeMemberRequest;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests every member change in the command samples. A new changeable attribute needs only a sample, not a new test. */
class MemberCodecTest {
    static List<ChangeMember> commands() {
        return CommandSamples.all().values().stream()
                .filter(ChangeMember.class::isInstance)
                .map(ChangeMember.class::cast)
                .toList();
    }

    @Test
    void every_changeable_attribute_has_a_sample() {
        assertThat(commands().stream().flatMap(command -> named(command.change())))
                .containsAll(Stream.of(Member.Change.class.getRecordComponents())
                        .filter(part -> part.getType() == Optional.class)
                        .map(RecordComponent::getName)
                        .toList());
    }

    @ParameterizedTest
    @MethodSource("commands")
    void a_client_can_request_every_change_that_the_log_supports(ChangeMember command) {
        Descriptor request = ChangeMemberRequest.getDescriptor();
        ChangeMemberRequest.Builder asked = ChangeMemberRequest.newBuilder();
        MemberCodec.toProto(command)
                .getAllFields()
                .forEach((field, value) -> asked.setField(request.findFieldByName(field.getName()), value));

        assertThat(MemberCodec.change(command.change().node(), asked.build())).isEqualTo(command.change());
    }

    @ParameterizedTest
    @MethodSource("commands")
    void exactly_the_requested_attributes_are_changed_and_described(ChangeMember command) {
        Member.Change change = command.change();
        Member before = data(change.node());
        Member after = change.appliedTo(before);

        assertThat(Stream.of(Member.class.getRecordComponents())
                        .filter(part -> !value(part, before).equals(value(part, after))))
                .hasSameSizeAs(named(change).toList());
        assertThat(Stream.of(change.describe().split(", ", -1)).filter(words -> !words.isEmpty()))
                .hasSameSizeAs(named(change).toList());
    }

    private static Stream<String> named(Member.Change change) {
        return Stream.of(Member.Change.class.getRecordComponents())
                .filter(part -> value(part, change) instanceof Optional<?> named && named.isPresent())
                .map(RecordComponent::getName);
    }

    private static Object value(RecordComponent part, Record of) {
        try {
            return part.getAccessor().invoke(of);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("could not read " + part, e);
        }
    }
}
