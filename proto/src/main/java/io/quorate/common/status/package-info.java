/**
 * Pure functions that summarize the protobuf status messages. {@code clusterctl} and the web page both call them, so
 * they always describe a cluster in the same way.
 */
@NullMarked
package io.quorate.common.status;

import org.jspecify.annotations.NullMarked;
