package io.quorate.agent.os;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;

/**
 * Reads whole files like the methods of {@link Files} with the same names, but throws an {@link IOException} for a file
 * above {@link InputLimit#FILE_BYTES}. Use {@link OutputLines#read} for a file that may be larger.
 */
public final class SmallFiles {
    private SmallFiles() {}

    public static byte[] readAllBytes(Path file) throws IOException {
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        InputLimit.FILE_BYTES.require(attributes.size(), file);
        if (!attributes.isOther()) {
            return Files.readAllBytes(file);
        }
        // A pipe or a device has no size.
        try (InputStream stream = Files.newInputStream(file)) {
            byte[] content = stream.readNBytes(InputLimit.FILE_BYTES.value() + 1);
            InputLimit.FILE_BYTES.require(content.length, file);
            return content;
        }
    }

    public static String readString(Path file) throws IOException {
        return readString(file, StandardCharsets.UTF_8);
    }

    public static String readString(Path file, Charset charset) throws IOException {
        return charset.newDecoder().decode(ByteBuffer.wrap(readAllBytes(file))).toString();
    }

    public static List<String> readAllLines(Path file) throws IOException {
        return readAllLines(file, StandardCharsets.UTF_8);
    }

    public static List<String> readAllLines(Path file, Charset charset) throws IOException {
        return readString(file, charset).lines().toList();
    }
}
