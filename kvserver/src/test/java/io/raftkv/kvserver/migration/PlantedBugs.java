package io.raftkv.kvserver.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftkv.raft.sim.SimFailure;
import io.raftkv.raft.sim.planted.PlantedClassLoader;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Runs simulations and tests with a bug from the folder {@code src/test/resources/planted} of the current module. */
final class PlantedBugs {
    private static final Path FOLDER = Path.of("src", "test", "resources", "planted");
    private static final int MAX_RUNS = 100;
    /** Seeds at this distance have the same number of servers. */
    private static final int SAME_SERVERS = 4;

    private PlantedBugs() {}

    static void checkTexts() throws IOException {
        try (Stream<Path> files = Files.list(FOLDER)) {
            for (Path bug : files.toList()) {
                PlantedClassLoader.checkTexts(bug);
            }
        }
    }

    static void search(String bug, Class<? extends LongConsumer> runs, long firstSeed) throws Exception {
        LongConsumer run = (LongConsumer) create(bug, runs.getName());
        AtomicLong seed = new AtomicLong(firstSeed);
        Throwable found = catchThrowable(
                () -> LongStream.range(0, MAX_RUNS).forEach(i -> run.accept(seed.getAndAdd(SAME_SERVERS))));
        assertThat(found).as("the failure with " + bug).isNotNull();
        assertThat(found.getClass().getName()).as(found.toString()).isEqualTo(SimFailure.class.getName());
        System.out.println(bug + " is found by seed " + (seed.get() - SAME_SERVERS) + ": "
                + found.getMessage().lines().findFirst().orElseThrow());
    }

    static void assertFails(Object test, String testMethod, String message) throws Exception {
        Method method = test.getClass().getDeclaredMethod(testMethod);
        method.setAccessible(true);
        assertThatThrownBy(() -> method.invoke(test)).cause().hasMessageContaining(message);
    }

    static Object create(String bug, String className) throws Exception {
        Constructor<?> constructor = PlantedClassLoader.with(FOLDER.resolve(bug + ".txt"))
                .loadClass(className)
                .getDeclaredConstructor();
        constructor.setAccessible(true);
        return constructor.newInstance();
    }
}
