/**
 * Runs the protocol model ({@code consensus/model}) in the TLC model checker, to check that it holds and that each
 * variant that lacks a part is detected. Start reading at {@code ProtocolModelIT}. {@code model/README.md} describes
 * what is modelled.
 */
@NullMarked
package io.quorate.consensus.protocol;

import org.jspecify.annotations.NullMarked;
