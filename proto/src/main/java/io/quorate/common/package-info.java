/**
 * Hand-written code that the agent and the client share. The classes in this package are pure: they perform no I/O,
 * read no clock and do not use protobuf, so the state machine and the rule tables may call them.
 */
@NullMarked
package io.quorate.common;

import org.jspecify.annotations.NullMarked;
