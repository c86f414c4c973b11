package io.quorate.consensus.needs;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Declares what a test needs. A test with an unmet need is skipped, but it fails in a release run. A test for another
 * PostgreSQL version is always skipped.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(Needs.class)
public @interface Requires {
    /** Whether the test must run as root. */
    boolean root() default false;

    /** Whether the test creates network namespaces, which requires root. */
    boolean namespaces() default false;

    /** The tools, as literal names for {@code ensure} in {@code deploy/local/lib.sh}. {@code verify} installs them. */
    String[] tools() default {};

    /** The oldest major version of PostgreSQL that has the tested feature. */
    int minPostgres() default 0;

    /** The newest major version of PostgreSQL that has the tested feature. */
    int maxPostgres() default Integer.MAX_VALUE;
}
