/** Access to the operating system: processes, files, clocks, threads and periodic tasks. */
@NullMarked
package io.quorate.agent.os;

import org.jspecify.annotations.NullMarked;
