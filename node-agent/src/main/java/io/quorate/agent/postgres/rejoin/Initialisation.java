package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import java.io.IOException;
import java.util.List;

/** Creates the first data directory of a cluster with initdb. */
public final class Initialisation {
    /** What {@link io.quorate.agent.postgres.datadir.UnfinishedRejoin} calls it. */
    public static final String OPERATION = "initdb";

    private final ServerContext on;

    public Initialisation(ServerContext on) {
        this.on = on;
    }

    public void run(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        setInterruptedAside();
        if (DataDirectoryLook.state(on.files(), on.rejoin()) != DataDirectory.EMPTY) {
            throw new OperationFailed(
                    "initdb needs an empty directory, but " + on.files().data() + " is not empty");
        }
        on.writer().makeDirectory(on.files().state());
        on.rejoin().begin(OPERATION);
        on.writer().makeDirectory(on.files().data());
        on.programs()
                .output(
                        "initdb",
                        List.of(
                                "-D",
                                on.files().data().toString(),
                                "-U",
                                on.settings().superuser(),
                                "--data-checksums",
                                "--encoding=UTF8",
                                "--locale=C.UTF-8",
                                "--auth-local=peer",
                                "--auth-host=scram-sha-256"),
                        deadline);
        on.rejoin().reached(Boundary.PROGRAM_ENDED);
        on.fence().restore();
        on.writer().write(on.files().data().resolve("pg_hba.conf"), HbaText.DEFAULT_LINES);
        on.rejoin().reached(Boundary.FENCE_RESTORED);
        on.incarnation().renew();
        on.rejoin().reached(Boundary.INCARNATION_WRITTEN);
        on.rejoin().end();
    }

    /** Moves away the result of an interrupted initdb. It contains no user data, so initdb can simply run again. */
    private void setInterruptedAside() throws IOException, OperationFailed {
        boolean isOurs = on.rejoin().operation().filter(OPERATION::equals).isPresent();
        if (isOurs) {
            new DirectoryPlaces(on).moveAside();
            on.rejoin().end();
        }
    }
}
