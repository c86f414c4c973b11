/** The building blocks of gRPC handlers: request validation, error statuses and response streams. */
@NullMarked
package io.quorate.agent.network.rpc;

import org.jspecify.annotations.NullMarked;
