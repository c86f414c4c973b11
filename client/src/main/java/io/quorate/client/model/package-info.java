/** Facts that several commands derive from the cluster status. These classes have no side effects. */
@NullMarked
package io.quorate.client.model;

import org.jspecify.annotations.NullMarked;
