package io.quorate.agent.app.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class TaskEventsTest {
    @Test
    void a_renewal_starts_no_task_but_a_command_does() throws InterruptedException {
        Semaphore runs = new Semaphore(0);
        try (Scheduler scheduler = new Scheduler()) {
            TaskEvents events = new TaskEvents(ClusterStates.NODE_A, scheduler);
            ClusterState state = ClusterStates.quorum(ClusterStates.healthy());
            events.onState(state);
            scheduler.start(TaskRunner.of(Task.ADDRESSES, runs::release));
            assertThat(runs.tryAcquire(5, TimeUnit.SECONDS)).isTrue();

            events.onState(state.change()
                    .lease(state.lease().map(lease -> lease.renewed(Optional.empty(), lease.duration())))
                    .build());
            assertThat(runs.tryAcquire(200, TimeUnit.MILLISECONDS)).isFalse();

            events.onState(ClusterStates.paused());
            assertThat(runs.tryAcquire(5, TimeUnit.SECONDS)).isTrue();
        }
    }
}
