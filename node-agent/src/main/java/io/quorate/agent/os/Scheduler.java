package io.quorate.agent.os;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Delivers events to the tasks that depend on the cluster or the server, and stops them. This class is thread-safe. */
public final class Scheduler implements AutoCloseable {
    private final List<TaskRunner> runners = new CopyOnWriteArrayList<>();
    private final Map<List<?>, List<?>> lastValues = new ConcurrentHashMap<>();

    public void start(Task task, TaskRunner.Work work) {
        start(new TaskRunner(task, work));
    }

    public void start(TaskRunner runner) {
        runners.add(runner);
        runner.start();
        runner.settle();
    }

    /** Raises the event if the values differ from the last ones for the same subject. Never waits for a task. */
    public void observe(TaskEvent event, Object subject, List<?> values) {
        if (!values.equals(lastValues.put(List.of(event, subject), values))) {
            runners.forEach(runner -> runner.on(event));
        }
    }

    /** Postpones each run of a yielding task by up to 1.5 s while the primary changes, which needs the processors. */
    public void setOutage(boolean isOngoing) {
        runners.forEach(runner -> runner.setOutage(isOngoing));
    }

    @Override
    public void close() {
        runners.forEach(TaskRunner::close);
    }
}
