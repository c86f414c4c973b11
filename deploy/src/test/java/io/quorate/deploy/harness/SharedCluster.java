package io.quorate.deploy.harness;

import java.io.IOException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.StoreScope;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.params.provider.ArgumentsSource;

/**
 * A JUnit extension that shares one three-node cluster between test classes, because creating a cluster takes longer
 * than most tests. A test with an {@link Incident} parameter starts once the cluster is healthy, whatever the previous
 * test did to it. After the last test the cluster is removed and the measurements are printed. A class that needs
 * different nodes registers {@link #forThisClass its own} extension.
 */
public final class SharedCluster
        implements AfterEachCallback, AfterAllCallback, ParameterResolver, InvocationInterceptor {
    private final Optional<ClusterShape> own;

    /** Creates the extension for use with {@code ExtendWith}. */
    SharedCluster() {
        this(Optional.empty());
    }

    private SharedCluster(Optional<ClusterShape> own) {
        this.own = own;
    }

    /**
     * Creates an extension for a static field with {@code RegisterExtension}. Its cluster is removed after the class
     * has run.
     */
    public static SharedCluster forThisClass(ClusterShape shape) {
        return new SharedCluster(Optional.of(shape));
    }

    /**
     * Prints the state of the cluster after a failure and then repairs it, so that one failure does not cause later
     * tests to fail.
     */
    @Override
    public void afterEach(ExtensionContext context) {
        context.getExecutionException().ifPresent(failure -> {
            LocalCluster cluster = running(context).cluster();
            System.out.println(context.getDisplayName() + " failed; the cluster was\n" + cluster.describe());
            cluster.repair();
        });
    }

    /** Records each round of {@link Rounds} that passes. */
    @Override
    public void interceptTestTemplateMethod(
            Invocation<@Nullable Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        MeasurementTable figures = running(context).figures;
        int before = figures.size();
        invocation.proceed();
        ArgumentsSource source = call.getExecutable().getAnnotation(ArgumentsSource.class);
        if (source != null && source.value() == Rounds.class) {
            int round = (Integer) call.getArguments().get(0);
            FinishedRounds.ofThisBuild().add(call.getExecutable(), round, figures.since(before));
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == Incident.class;
    }

    @Override
    public Incident resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Running running = running(context);
        return Incident.in(running.cluster(), running.figures);
    }

    /**
     * Removes a cluster that belongs to one class. The shared cluster is closed by the JUnit store at the end of the
     * run.
     */
    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        if (own.isPresent()) {
            Running running = store(context).remove(own, Running.class);
            if (running != null) {
                running.close();
            }
        }
    }

    private Running running(ExtensionContext context) {
        return store(context).computeIfAbsent(own, Running::new, Running.class);
    }

    private static ExtensionContext.Store store(ExtensionContext context) {
        return context.getStore(StoreScope.LAUNCHER_SESSION, Namespace.create(SharedCluster.class));
    }

    /** A running cluster, which the JUnit store closes at the end of the run. */
    private static final class Running implements AutoCloseable {
        private final Optional<ClusterShape> own;
        private final MeasurementTable figures = new MeasurementTable();
        private LocalCluster cluster;

        private Running(Optional<ClusterShape> own) {
            this.own = own;
            this.cluster = start();
        }

        private LocalCluster start() {
            long start = System.nanoTime();
            try {
                LocalCluster started = own.isPresent()
                        ? LocalCluster.create(own.get())
                        : ClusterTemplate.like(ClusterShape.ofData(3)).shared();
                System.out.printf(
                        "%s in %s: %d ms%n",
                        started.shape,
                        started.directory,
                        Duration.ofNanos(System.nanoTime() - start).toMillis());
                return started;
            } catch (IOException e) {
                throw new AssertionError("could not create a directory for a cluster", e);
            }
        }

        /** Returns the cluster. Starts a new one if a class that needed its own copy has stopped the previous one. */
        private LocalCluster cluster() {
            if (cluster.isClosed()) {
                cluster = start();
            }
            return cluster;
        }

        @Override
        public void close() throws IOException {
            System.out.print(figures.text());
            cluster.close();
        }
    }
}
