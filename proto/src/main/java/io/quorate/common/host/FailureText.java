package io.quorate.common.host;

import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.sql.SQLException;

/**
 * Describes an exception for an operator. Use it instead of {@code getMessage()}, which is only a path or a host name for the most
 * common failures, and which omits why the JDBC driver could not connect.
 */
public final class FailureText {

    private FailureText() {}

    public static String of(Throwable failure) {
        String message = failure.getMessage();
        if (message == null && failure instanceof UnknownHostException) {
            return "could not resolve the host name";
        }
        if (message == null) {
            return failure.getCause() == null ? failure.getClass().getSimpleName() : of(failure.getCause());
        }
        if (failure instanceof FileSystemException file && file.getReason() == null) {
            return message + ": " + reason(file);
        }
        if (failure instanceof UnknownHostException) {
            // The first failed lookup appends the resolver's error to the name, and the cached ones do not.
            String[] parts = message.split(": ", 2);
            return parts[0].contains(" ") ? message : unresolved(parts[0]) + (parts.length == 1 ? "" : ": " + parts[1]);
        }
        if (failure instanceof SQLException && failure.getCause() instanceof IOException cause) {
            String detail = of(cause);
            return message.contains(detail) ? message : message.replaceFirst("\\.$", "") + ": " + detail;
        }
        return message;
    }

    /** Describes a host for which the system has returned no address. */
    public static String unresolved(String host) {
        return isIpAddress(host)
                ? "invalid IP address \"" + host + "\""
                : "could not resolve host name \"" + host + "\"";
    }

    /** Returns true if the host is written as an IP address, which need not be a valid one. */
    public static boolean isIpAddress(String host) {
        return host.contains(":") || host.matches("[0-9.]+");
    }

    private static String reason(FileSystemException failure) {
        if (failure instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (failure instanceof NoSuchFileException) {
            return "no such file or directory";
        }
        if (failure instanceof FileAlreadyExistsException) {
            return "the file exists";
        }
        if (failure instanceof DirectoryNotEmptyException) {
            return "the directory is not empty";
        }
        return failure instanceof NotDirectoryException
                ? "not a directory"
                : failure.getClass().getSimpleName();
    }
}
