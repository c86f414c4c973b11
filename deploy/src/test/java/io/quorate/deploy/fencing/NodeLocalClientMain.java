package io.quorate.deploy.fencing;

import static java.util.Objects.requireNonNull;

import io.quorate.deploy.harness.Answer;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.WritableWatch;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * The main class of a {@link NodeLocalClient}. It inserts into the table named by its argument, and continuously asks the
 * same server whether it is writable. It prints every positive response immediately, and exits cleanly when its
 * standard input is closed, which also happens if its parent exits.
 */
final class NodeLocalClientMain {
    static final String URL = "CLIENT_URL";

    private static final Duration PAUSE = Duration.ofMillis(20);

    private final PrintStream output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    private final InsertLoad load;
    private final WritableWatch watch;
    private int printedRows;
    private int printedAnswers;

    private NodeLocalClientMain(InsertLoad load, WritableWatch watch) {
        this.load = load;
        this.watch = watch;
    }

    public static void main(String[] arguments) throws SQLException {
        String url = requireNonNull(System.getenv(URL));
        InsertLoad load = InsertLoad.start(url, arguments[0]);
        WritableWatch watch = WritableWatch.on(List.of(new ServerProbe(url)));
        NodeLocalClientMain client = new NodeLocalClientMain(load, watch);
        try (load;
                watch) {
            client.printUntilEndOfInput();
        }
        client.print();
    }

    private void printUntilEndOfInput() {
        Thread input = new Thread(NodeLocalClientMain::awaitEndOfInput, "input");
        input.start();
        while (input.isAlive()) {
            print();
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }

    private static void awaitEndOfInput() {
        try {
            System.in.transferTo(PrintStream.nullOutputStream());
        } catch (IOException e) {
            // Treat a read error like the end of the input.
        }
    }

    private void print() {
        List<Answer> rows = load.acknowledgements().all();
        rows.subList(printedRows, rows.size()).forEach(answer -> print(NodeLocalClient.ROW, answer));
        printedRows = rows.size();
        List<Answer> answers = watch.answers();
        answers.subList(printedAnswers, answers.size()).forEach(answer -> print(NodeLocalClient.WRITABLE, answer));
        printedAnswers = answers.size();
    }

    private void print(String kind, Answer answer) {
        output.println(kind + " " + answer.id() + " " + answer.epoch() + " " + answer.begun() + " " + answer.at());
    }
}
