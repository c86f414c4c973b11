package io.quorate.consensus.architecture.sample;

import com.google.protobuf.ByteString;

/** Uses protobuf outside the codec. */
final class NamesProtobuf {
    int size() {
        return ByteString.EMPTY.size();
    }
}
