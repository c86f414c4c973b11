package io.quorate.deploy.html;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.commonmark.Extension;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.ext.heading.anchor.HeadingAnchorExtension;
import org.commonmark.node.AbstractVisitor;
import org.commonmark.node.Image;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.parser.Parser;
import org.commonmark.renderer.html.HtmlRenderer;

/** Writes every page of the manual as HTML into a ZIP archive. The paths and anchors are those of the MkDocs site. */
public final class HtmlManual {
    private static final List<Extension> EXTENSIONS =
            List.of(TablesExtension.create(), HeadingAnchorExtension.create());
    /** The time of every entry, which is fixed so that the build is reproducible. */
    private static final LocalDateTime TIME = LocalDateTime.of(2026, 1, 1, 0, 0);

    private static final String PAGE = """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>%2$s - Quorate</title>
            <link rel="stylesheet" href="%1$smanual.css">
            <nav><a href="%1$sindex.html">Contents</a> <a href="%1$s../">Cluster status</a></nav>
            %3$s</html>
            """;

    private HtmlManual() {}

    /** Takes the directory of the module {@code deploy}, and the path of the archive. */
    public static void main(String[] args) throws IOException {
        Path docs = Path.of(args[0], "docs").toAbsolutePath().normalize();
        try (Stream<Path> files = Files.walk(docs);
                ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(Path.of(args[1])))) {
            add(zip, "manual.css", Files.readString(Path.of(args[0], "src/main/html/manual.css")));
            for (Path file : files.filter(each -> each.toString().endsWith(".md"))
                    .sorted()
                    .toList()) {
                add(zip, htmlName(docs.relativize(file).toString()), page(docs, file));
            }
        }
    }

    private static void add(ZipOutputStream zip, String name, String text) throws IOException {
        ZipEntry entry = new ZipEntry(name);
        entry.setTimeLocal(TIME);
        zip.putNextEntry(entry);
        zip.write(text.getBytes(UTF_8));
    }

    private static String htmlName(String markdown) {
        return markdown.replace("README.md", "index.md").replaceFirst("\\.md(?=#|$)", ".html");
    }

    private static String page(Path docs, Path file) throws IOException {
        Node document = Parser.builder().extensions(EXTENSIONS).build().parse(Files.readString(file));
        document.accept(new AbstractVisitor() {
            @Override
            public void visit(Link link) {
                String target = link.getDestination();
                if (target.matches("#.*|[a-z]+:.*")) {
                    return;
                }
                Path linked =
                        file.resolveSibling(target.replaceFirst("#.*", "")).normalize();
                if (linked.startsWith(docs) && linked.toString().endsWith(".md")) {
                    link.setDestination(htmlName(target));
                } else {
                    replaceWithText(link);
                }
            }

            /* Omits pictures, because the agent holds a response in memory until the client has read it. */
            @Override
            public void visit(Image image) {
                image.unlink();
            }
        });
        String body = HtmlRenderer.builder().extensions(EXTENSIONS).build().render(document);
        String title = body.lines().findFirst().orElse("").replaceAll("<[^>]*>", "");
        return PAGE.formatted("../".repeat(docs.relativize(file).getNameCount() - 1), title, body);
    }

    private static void replaceWithText(Link link) {
        for (Node text = link.getFirstChild(); text != null; text = link.getFirstChild()) {
            link.insertBefore(text);
        }
        link.unlink();
    }
}
