package io.quorate.agent.api.grpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.config.ConfigSource;
import io.quorate.agent.core.decision.operator.AnswerSource;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.feature.support.SupportFiles;
import io.quorate.agent.feature.support.WordFilter;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.proto.v1.GetSupportDataRequest;
import io.quorate.proto.v1.SupportData;
import io.quorate.proto.v1.SupportServiceGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;

/** Returns this node's part of a support bundle. It has a thread only during a call, which concurrent calls share. */
public final class SupportService extends SupportServiceGrpc.SupportServiceImplBase {
    /** The limit for a stalled disk. The caller's own deadline usually ends first. */
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** The fields with versions and generated identifiers. All other text is filtered, including that of new fields. */
    private static final Set<String> UNFILTERED =
            Set.of("incarnation", "agent_incarnation", "agent_version", "postgres_version", "stanza_id");

    private final ConfigSource source;
    private final ClusterViews views;
    private final OperatorCommands commands;
    private final SharedProbe<SupportData> collection = new SharedProbe<>("support-bundle", this::collect);

    public SupportService(ConfigSource source, ClusterViews views, OperatorCommands commands) {
        this.source = source;
        this.views = views;
        this.commands = commands;
    }

    @Override
    public void getSupportData(GetSupportDataRequest request, StreamObserver<SupportData> reply) {
        GrpcResponses.send(reply, "GetSupportData", collection.get(TIMEOUT));
    }

    private SupportData collect() throws IOException, InterruptedException, ExecutionException {
        AnswerSource answerSource = views.answerSource(commands.confirm().get());
        ClusterView view = views.now();
        StatusAnswer answers = new StatusAnswer(source.atStart().config().cluster());
        SupportData.Builder data = SupportData.newBuilder()
                .setStatus(answers.status(view, answerSource))
                .setEvents(answers.decisions(view, answerSource, 0))
                .setHistory(answers.history(view, answerSource));
        SupportFiles files = SupportFiles.collect(source, view.state());
        redact(data, files.words());
        return data.putAllFiles(files.files()).build();
    }

    static void redact(Message.Builder message, WordFilter words) {
        message.getAllFields().forEach((field, value) -> {
            if (field.getType() == FieldDescriptor.Type.BYTES) {
                message.clearField(field);
            } else if (!UNFILTERED.contains(field.getName())) {
                message.setField(field, redacted(value, words));
            }
        });
    }

    private static Object redacted(Object value, WordFilter words) {
        if (value instanceof List<?> list) {
            return list.stream().map(each -> redacted(each, words)).toList();
        }
        if (value instanceof Message message) {
            Message.Builder copy = message.toBuilder();
            redact(copy, words);
            return copy.build();
        }
        return value instanceof String text ? words.apply(text) : value;
    }
}
