package io.quorate.consensus.protocol;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import tlc2.TLC;

/**
 * Runs TLC on the model in a separate process, because TLC exits its JVM and needs its own heap.
 *
 * @param module the TLA+ module to check
 * @param scratch the directory for TLC's temporary files
 * @param limit the time limit of one run
 */
record ModelChecker(Path module, Path scratch, Duration limit) {
    /** The number of workers for a run that explores every state. */
    static final int WORKERS = Integer.getInteger("model.workers", 2);

    /**
     * Runs TLC with the given configuration.
     *
     * @param config the configuration file, relative to the module's directory
     * @param workers the number of workers; with one, the search order and so the counterexample are deterministic
     * @throws AssertionError if TLC does not finish within the limit
     */
    Verdict check(String config, int workers) throws IOException, InterruptedException {
        Path work = Files.createTempDirectory(scratch, "tlc");
        Path output = work.resolve("output.txt");
        Process process = new ProcessBuilder(command(config, workers, work))
                .directory(module.toFile().getParentFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        boolean hasEnded = false;
        try {
            hasEnded = process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
        } finally {
            if (!hasEnded) {
                // Wait for the process to exit before the scratch directory is deleted.
                process.destroyForcibly().waitFor(10, TimeUnit.SECONDS);
            }
        }
        List<String> lines = Files.readAllLines(output);
        if (!hasEnded) {
            throw new AssertionError("TLC did not finish " + config + " within " + limit + ":\n"
                    + String.join("\n", lines.subList(Math.max(0, lines.size() - 20), lines.size())));
        }
        return Verdict.read(config, lines);
    }

    /** Returns the path of the TLC jar. */
    static Path jar() {
        return Path.of(
                TLC.class.getProtectionDomain().getCodeSource().getLocation().getPath());
    }

    private List<String> command(String config, int workers, Path work) {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + System.getProperty("model.heap", "1g"),
                "-XX:+UseParallelGC",
                // TLC unpacks its standard modules here.
                "-Djava.io.tmpdir=" + work,
                "-cp",
                jar().toString(),
                TLC.class.getName(),
                "-workers",
                Integer.toString(workers),
                "-metadir",
                work.toString(),
                "-config",
                config,
                module.getFileName().toString());
    }
}
