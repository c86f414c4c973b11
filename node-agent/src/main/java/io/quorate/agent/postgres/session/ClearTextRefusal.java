package io.quorate.agent.postgres.session;

import java.util.Properties;
import org.postgresql.plugin.AuthenticationPlugin;
import org.postgresql.plugin.AuthenticationRequestType;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLState;

/**
 * Withholds the password from a server that asks for it in clear text. Unlike the driver's {@code requireAuth}, it fails with
 * an exception that callers can recognize. The JDBC driver loads this class by name.
 */
public final class ClearTextRefusal implements AuthenticationPlugin {
    private final String password;

    public ClearTextRefusal(Properties properties) {
        this.password = properties.getProperty("password", "");
    }

    @Override
    public char[] getPassword(AuthenticationRequestType type) throws PSQLException {
        if (type == AuthenticationRequestType.CLEARTEXT_PASSWORD) {
            throw new PasswordWithheld();
        }
        return password.toCharArray();
    }

    /** Signals that the server has asked for the password in clear text. */
    public static final class PasswordWithheld extends PSQLException {
        private static final long serialVersionUID = 1L;

        PasswordWithheld() {
            super(
                    "the server asks for the password in clear text, but has not been verified: use scram-sha-256 in its pg_hba.conf, or add sslmode=verify-full or allow_cleartext=true to --source",
                    PSQLState.CONNECTION_REJECTED);
        }
    }
}
