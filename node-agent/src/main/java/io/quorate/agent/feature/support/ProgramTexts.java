package io.quorate.agent.feature.support;

import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.NodeId;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Reads the messages and names that are compiled into Quorate. They are public, so none of them is a secret. */
final class ProgramTexts {
    private ProgramTexts() {}

    static void forEach(Consumer<String> action) throws IOException {
        for (Class<?> ofModule : List.of(ProgramTexts.class, NodeId.class, ProblemCode.class)) {
            Path module = Path.of(URI.create(
                    ofModule.getProtectionDomain().getCodeSource().getLocation().toString()));
            if (Files.isDirectory(module)) {
                readDirectory(module, action);
            } else {
                readJar(module, action);
            }
        }
    }

    private static void readDirectory(Path directory, Consumer<String> action) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".class")).toList()) {
                readClass(Files.newInputStream(file), action);
            }
        }
    }

    private static void readJar(Path file, Consumer<String> action) throws IOException {
        try (ZipFile jar = new ZipFile(file.toFile())) {
            for (ZipEntry entry : Collections.list(jar.entries())) {
                if (entry.getName().endsWith(".class")) {
                    readClass(jar.getInputStream(entry), action);
                }
            }
        }
    }

    /** Reads the strings of the constant pool (Java Virtual Machine Specification, section 4.4). */
    private static void readClass(InputStream file, Consumer<String> action) throws IOException {
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(file))) {
            in.skipNBytes(8);
            int slots = in.readUnsignedShort() - 1;
            while (slots > 0) {
                int tag = in.readUnsignedByte();
                switch (tag) {
                    case 1 -> {
                        String text = in.readUTF();
                        // Type signatures are most of the text, and only repeat class names.
                        if (text.contains(" ") || !text.contains(";")) {
                            action.accept(text);
                        }
                    }
                    case 7, 8, 16, 19, 20 -> in.skipNBytes(2);
                    case 15 -> in.skipNBytes(3);
                    case 3, 4, 9, 10, 11, 12, 17, 18 -> in.skipNBytes(4);
                    case 5, 6 -> in.skipNBytes(8);
                    default -> throw new IOException("unknown constant of type " + tag + " in a class file");
                }
                slots -= tag == 5 || tag == 6 ? 2 : 1;
            }
        }
    }
}
