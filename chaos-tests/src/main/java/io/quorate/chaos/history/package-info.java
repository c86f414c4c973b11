/**
 * The operations of the clients and the nemesis, in the order in which the harness observed them.
 * {@link io.quorate.chaos.history.Recorder} records them during a run and writes them to files, and checkers read them
 * as a {@link io.quorate.chaos.history.History}. This package knows nothing about databases or hosts. Start at
 * {@link io.quorate.chaos.history.Event}.
 */
@NullMarked
package io.quorate.chaos.history;

import org.jspecify.annotations.NullMarked;
