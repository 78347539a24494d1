package io.raftkv.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the tools pause only by {@link io.raftkv.transfer.Poll}. Reads the sources, because a call of await alone is no fault. */
class PausesTest {
    private static final Pattern PAUSE = Pattern.compile("\\b(sleep|park|parkNanos|parkUntil)\\(|::(sleep|park)"
            + "|new (CountDownLatch|Semaphore|CompletableFuture)(<\\w*>)?\\(\\w*\\)\\s*\\.(await|tryAcquire|get)\\(");

    private static boolean pauses(String source) {
        return PAUSE.matcher(source).find()
                || source.contains("new CountDownLatch(1)") && !source.contains("countDown");
    }

    @Test
    void onlyPollPauses() throws IOException {
        List<String> pausing = new ArrayList<>();
        for (String module : List.of("cli", "transfer", "kvclient")) {
            try (Stream<Path> files = Files.walk(Project.ROOT.resolve(module).resolve("src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    if (pauses(Files.readString(file))) {
                        pausing.add(file.getFileName().toString());
                    }
                }
            }
        }

        assertThat(pausing).containsExactly("Poll.java");
    }

    @Test
    void findsEachKindOfPause() {
        assertThat(List.of(
                        "Thread.sleep(5);",
                        "TimeUnit.SECONDS.sleep(5);",
                        "LockSupport.parkNanos(5);",
                        "pace(LockSupport::parkNanos);",
                        "other.countDown(); new CountDownLatch(1).await(5, SECONDS);",
                        "never = new CountDownLatch(1); never.await(5, SECONDS);",
                        "new Semaphore(0).tryAcquire(5, SECONDS);"))
                .allMatch(PausesTest::pauses);
    }
}
