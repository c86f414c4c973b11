package io.quorate.consensus.codec;

import com.google.protobuf.Message;
import java.util.Collection;

/**
 * Rejects protobuf fields that this version does not know. An agent that ignored them would apply a different command,
 * or keep a different state, than the version that wrote them. This check applies only to the Raft log and to
 * snapshots; unknown fields are harmless in calls between agents and clients.
 */
final class UnknownContent {
    private UnknownContent() {}

    static void reject(Message message) throws CodecException {
        if (!message.getUnknownFields().asMap().isEmpty()) {
            throw new CodecException(message.getDescriptorForType().getName() + " has unknown fields "
                    + message.getUnknownFields().asMap().keySet() + ": it was written by a newer version");
        }
        for (Object value : message.getAllFields().values()) {
            rejectNested(value);
        }
    }

    private static void rejectNested(Object value) throws CodecException {
        if (value instanceof Message message) {
            reject(message);
        } else if (value instanceof Collection<?> elements) {
            for (Object element : elements) {
                rejectNested(element);
            }
        }
    }
}
