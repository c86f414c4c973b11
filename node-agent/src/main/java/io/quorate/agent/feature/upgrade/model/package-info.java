/** The values that describe a request to replace the data of the cluster, and the findings of its checks. */
@NullMarked
package io.quorate.agent.feature.upgrade.model;

import org.jspecify.annotations.NullMarked;
