package io.quorate.consensus.architecture.sample;

import java.nio.file.Path;

/** Uses the file system API. */
final class NamesAFile {
    String name() {
        return Path.of("/").toString();
    }
}
