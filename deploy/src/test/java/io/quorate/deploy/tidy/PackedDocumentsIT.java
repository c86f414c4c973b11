package io.quorate.deploy.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the documents in the archive, which users read without a checkout. The OS packages contain the same documents.
 */
@Tag("installation")
class PackedDocumentsIT {
    private static final String DOCUMENTS = "share/doc/quorate/";

    @TempDir
    Path folder;

    @Test
    void every_link_leads_to_a_document_that_is_there() throws Exception {
        Path archive = Path.of(System.getProperty("basedir", ""))
                .resolve("target/quorate-" + System.getProperty("quorate.version") + ".tar.gz");
        List<String> unpack = List.of(
                "tar",
                "-xzf",
                archive.toString(),
                "-C",
                folder.toString(),
                "--strip-components=1",
                "--wildcards",
                "*.md",
                "*.png");
        Process tar = new ProcessBuilder(unpack).inheritIO().start();
        assertThat(tar.waitFor(1, TimeUnit.MINUTES)).isTrue();

        List<SourceFile> files = Checkout.of(folder).files();
        assertThat(files)
                .extracting(SourceFile::path)
                .contains("README.md", DOCUMENTS + "README.md", DOCUMENTS + "deploy/docs/install.md");
        assertThat(new MarkdownLinks().findings(files)).isEmpty();
        assertThat(files.stream().filter(file -> file.path().equals("README.md")))
                .allMatch(file -> file.text().contains("](" + DOCUMENTS + "deploy/docs/install.md"));
    }
}
