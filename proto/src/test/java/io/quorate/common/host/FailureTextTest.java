package io.quorate.common.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailureTextTest {

    @Test
    void a_file_error_has_its_reason_after_the_path(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("file");

        assertThat(FailureText.of(catchThrowable(() -> Files.readString(file))))
                .isEqualTo(file + ": no such file or directory");
        Files.createFile(file);
        assertThat(FailureText.of(catchThrowable(() -> Files.createFile(file)))).isEqualTo(file + ": the file exists");
        assertThat(FailureText.of(catchThrowable(() -> Files.delete(directory))))
                .isEqualTo(directory + ": the directory is not empty");
        assertThat(FailureText.of(new AccessDeniedException("/etc/x"))).isEqualTo("/etc/x: permission denied");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            db2                            | could not resolve host name "db2"
            db2: Name or service not known | could not resolve host name "db2": Name or service not known
            10.0.0.999                     | invalid IP address "10.0.0.999"
            no such interface eth9         | no such interface eth9
            """)
    void a_failed_lookup_is_more_than_the_name(String message, String text) {
        assertThat(FailureText.of(new UnknownHostException(message))).isEqualTo(text);
    }

    @Test
    void a_failed_connection_to_a_server_has_its_cause() {
        assertThat(FailureText.of(new SQLException(
                        "The connection attempt failed.", new SocketTimeoutException("Connect timed out"))))
                .isEqualTo("The connection attempt failed: Connect timed out");
        assertThat(FailureText.of(new UnknownHostException())).isEqualTo("could not resolve the host name");
        assertThat(FailureText.of(new IOException())).isEqualTo("IOException");
    }
}
