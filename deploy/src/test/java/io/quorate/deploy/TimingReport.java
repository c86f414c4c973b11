package io.quorate.deploy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * Reports the duration of each step of a {@code deploy/local/verify} run, and the slowest test classes. The script runs
 * this source file directly ({@code java TimingReport.java ROOT NOTES TESTS}), even after a build that compiled nothing, so
 * it may depend only on the JDK.
 *
 * <p>ROOT is the checkout. NOTES has one line, {@code MILLISECONDS NAME}, for each step that was started. Reports that
 * Maven wrote before the first step belong to another run. The file TESTS gets one line for each test, with its
 * outcome, its seconds, its name and the reason of a failure or a skip, separated by tabs.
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
    private final List<String> tests = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    private TimingReport() {}

    public static void main(String[] arguments) throws IOException {
        System.out.print(
                of(Path.of(arguments[0]), Path.of(arguments[1]), Path.of(arguments[2]), System.currentTimeMillis()));
    }

    /**
     * Builds the report.
     *
     * @param end the end time of the last step, in milliseconds on the same clock as the notes
     */
    static String of(Path root, Path notes, Path tests, long end) throws IOException {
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
        Files.write(tests, report.tests);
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
            while (xml.hasNext()) {
                if (xml.next() == XMLStreamReader.START_ELEMENT
                        && xml.getLocalName().equals("testcase")) {
                    tests.add(readTest(xml, name.substring(name.lastIndexOf('.') + 1)));
                }
            }
        } catch (IOException | XMLStreamException | RuntimeException e) {
            // For example, the run was killed while it was writing the report.
            warnings.add("not counted: " + relativePath + " ("
                    + String.valueOf(e.getMessage()).lines().findFirst().orElse("") + ")");
        }
    }

    private static String readTest(XMLStreamReader xml, String testClass) throws XMLStreamException {
        // The cases of a parameterized test are listed under the name of their method.
        String name = testClass + "." + attribute(xml, "name").replaceFirst("[(\\[{].*", "");
        String seconds = attribute(xml, "time");
        String outcome = "passed";
        String reason = "";
        while (xml.next() != XMLStreamReader.END_ELEMENT || !xml.getLocalName().equals("testcase")) {
            if (xml.isStartElement() && xml.getLocalName().matches("failure|error|skipped")) {
                outcome = xml.getLocalName().equals("skipped") ? "skipped" : "failed";
                reason = attribute(xml, "message");
                reason = reason.isEmpty() ? firstLine(xml.getElementText()) : reason;
            }
        }
        return String.join("\t", outcome, seconds, name, reason);
    }

    private static String attribute(XMLStreamReader xml, String name) {
        return firstLine(Objects.toString(xml.getAttributeValue(null, name), ""));
    }

    private static String firstLine(String text) {
        return text.strip().lines().findFirst().orElse("").replace('\t', ' ');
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

    @SuppressWarnings("AnnotateFormatMethod") // This file runs as source, without the library of that annotation.
    private static void line(StringBuilder text, String format, Object... values) {
        text.append(String.format(Locale.ROOT, format, values)).append('\n');
    }
}
