/** Who is who: the cluster's authority, certificates of nodes and people, and how each is judged. Knows no connections. */
@NullMarked
package io.quorate.agent.pki;

import org.jspecify.annotations.NullMarked;
