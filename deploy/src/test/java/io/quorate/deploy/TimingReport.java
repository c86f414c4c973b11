package io.quorate.deploy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * Reports the duration of each step of a {@code deploy/local/verify} run, and the slowest test classes. The script runs
 * this source file directly ({@code java TimingReport.java ROOT NOTES}), even after a build that compiled nothing, so
 * it may depend only on the JDK.
 *
 * <p>ROOT is the checkout. NOTES has one line, {@code MILLISECONDS NAME}, for each step that was started. Reports that
 * Maven wrote before the first step belong to another run.
 */
final class TimingReport {
    private static final int MAX_CLASSES = 30;

    /** The duration of a test class, as reported by Surefire or Failsafe. */
    record TestClass(double seconds, String module, String name, String kind, int tests) {}

    /** File modification times lag behind the clock by up to one kernel tick. */
    private static final int TICK_MILLIS = 10;

    private record Step(long begun, String name) {}

    private final List<Step> steps = new ArrayList<>();
    private final List<TestClass> classes = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    private TimingReport() {}

    public static void main(String[] arguments) throws IOException {
        System.out.print(of(Path.of(arguments[0]), Path.of(arguments[1]), System.currentTimeMillis()));
    }

    /**
     * Builds the report.
     *
     * @param end the end time of the last step, in milliseconds on the same clock as the notes
     */
    static String of(Path root, Path notes, long end) throws IOException {
        TimingReport report = new TimingReport();
        for (String line : Files.readAllLines(notes)) {
            int space = line.indexOf(' ');
            report.steps.add(new Step(Long.parseLong(line.substring(0, space)), line.substring(space + 1)));
        }
        long begun = report.steps.get(0).begun();
        try (Stream<Path> files = Files.find(
                root,
                4,
                (file, attributes) -> isReport(root.relativize(file).toString())
                        && attributes.lastModifiedTime().toMillis() + TICK_MILLIS >= begun)) {
            files.sorted().forEach(file -> report.read(root.relativize(file), file));
        }
        return report.text(end);
    }

    private static boolean isReport(String path) {
        return path.matches("[^/]+/target/(surefire|failsafe)-reports/TEST-[^/]+\\.xml");
    }

    private void read(Path relativePath, Path file) {
        try (InputStream input = Files.newInputStream(file)) {
            XMLStreamReader xml = XMLInputFactory.newDefaultFactory().createXMLStreamReader(input);
            xml.nextTag();
            String name = xml.getAttributeValue(null, "name");
            classes.add(new TestClass(
                    // Values of 1000 and more contain a thousands separator.
                    Double.parseDouble(xml.getAttributeValue(null, "time").replace(",", "")),
                    relativePath.getName(0).toString(),
                    name.substring(name.lastIndexOf('.') + 1),
                    relativePath.getName(2).toString().startsWith("surefire") ? "unit" : "integration",
                    Integer.parseInt(xml.getAttributeValue(null, "tests"))));
        } catch (IOException | XMLStreamException | RuntimeException e) {
            // For example, the run was killed while it was writing the report.
            warnings.add("not counted: " + relativePath + " ("
                    + String.valueOf(e.getMessage()).lines().findFirst().orElse("") + ")");
        }
    }

    private String text(long end) {
        StringBuilder text = new StringBuilder("\nBuild times:\n\n SECONDS  STEP OR MODULE\n");
        for (int i = 0; i < steps.size(); i++) {
            long next = i + 1 < steps.size() ? steps.get(i + 1).begun() : end;
            line(
                    text,
                    "%8.1f  %s",
                    (next - steps.get(i).begun()) / 1e3,
                    steps.get(i).name());
        }
        line(text, "%8.1f  all", (end - steps.get(0).begun()) / 1e3);
        List<TestClass> slowest = classes.stream()
                .sorted(Comparator.comparingDouble(TestClass::seconds).reversed())
                .limit(MAX_CLASSES)
                .toList();
        line(text, "%n%d slowest of %d test classes:%n", slowest.size(), classes.size());
        line(text, " SECONDS  %-12s %-32s %-12s %s", "MODULE", "CLASS", "KIND", "TESTS");
        for (TestClass one : slowest) {
            line(
                    text,
                    "%8.1f  %-12s %-32s %-12s %5d",
                    one.seconds(),
                    one.module(),
                    one.name(),
                    one.kind(),
                    one.tests());
        }
        warnings.forEach(trouble -> line(text, "%s", trouble));
        return text.toString();
    }

    private static void line(StringBuilder text, String format, Object... values) {
        text.append(String.format(Locale.ROOT, format, values)).append('\n');
    }
}
