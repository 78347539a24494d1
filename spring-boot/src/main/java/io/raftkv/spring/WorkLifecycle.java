package io.raftkv.spring;

import io.raftkv.callback.Pausable;
import io.raftkv.callback.ServiceClient;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Ends one kind of work of all {@link ServiceClient} beans in a phase of the shutdown, while the beans that it uses still run. A context that
 * starts again, as a cached one of tests does, gets the work back.
 *
 * <p>Threads: any.
 */
final class WorkLifecycle implements SmartLifecycle {
    private final ConfigurableListableBeanFactory beans;
    private final Function<ServiceClient, Pausable> kind;
    private final int phase;
    private volatile boolean isRunning;

    WorkLifecycle(ConfigurableListableBeanFactory beans, Function<ServiceClient, Pausable> kind, int phase) {
        this.beans = beans;
        this.kind = kind;
        this.phase = phase;
    }

    /** Connects no client that the application does not use. */
    private Stream<Pausable> work() {
        return Stream.of(beans.getBeanNamesForType(ServiceClient.class, false, false))
                .filter(beans::containsSingleton)
                .map(name -> kind.apply(beans.getBean(name, ServiceClient.class)))
                .filter(Objects::nonNull); // A test may have replaced the client by a mock.
    }

    /** See {@link Pausable#pause}. */
    CompletableFuture<Void> pause() {
        return CompletableFuture.allOf(work().map(Pausable::pause).toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public void start() {
        isRunning = true;
        work().forEach(Pausable::resume);
    }

    @Override
    public void stop(Runnable stopped) {
        isRunning = false;
        pause().thenRun(stopped);
    }

    @Override
    public void stop() {
        isRunning = false;
        pause().join();
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public int getPhase() {
        return phase;
    }
}
