/**
 * The services for operators and for monitoring: gRPC, HTTP and scheduled operations.
 */
@NullMarked
package io.quorate.agent.api;

import org.jspecify.annotations.NullMarked;
