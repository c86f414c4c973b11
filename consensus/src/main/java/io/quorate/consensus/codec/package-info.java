/**
 * Converts between the model records and protobuf, for Raft log commands, snapshots and messages between agents. No
 * other package of this module uses protobuf.
 *
 * <p>Unknown content always causes a {@link io.quorate.consensus.codec.CodecException}. It is never replaced by a
 * default value.
 */
@NullMarked
package io.quorate.consensus.codec;

import org.jspecify.annotations.NullMarked;
