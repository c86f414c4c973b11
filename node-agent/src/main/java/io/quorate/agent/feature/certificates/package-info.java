/** Lists and revokes client certificates, and rotates the certificate authority of a running cluster. */
@NullMarked
package io.quorate.agent.feature.certificates;

import org.jspecify.annotations.NullMarked;
