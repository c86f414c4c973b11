/** Provides the fake agent for the training run that creates the class data archive of clusterctl. */
@NullMarked
package io.quorate.client.startup;

import org.jspecify.annotations.NullMarked;
