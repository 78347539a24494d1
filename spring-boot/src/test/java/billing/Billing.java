package billing;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** An application that names no class of RaftKV. Each instance tries its job 20 times in each period. */
@SpringBootApplication
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "1h")
public class Billing {
    public static final int PERIOD_MS = 1_000;

    public static void main(String[] args) throws IOException {
        SpringApplication.run(Billing.class, args);
        Files.writeString(Path.of("ready-" + ProcessHandle.current().pid()), "");
        System.in.transferTo(OutputStream.nullOutputStream()); // Ends with the test, however that ends.
        System.exit(0);
    }

    /** Adds a line to the file {@code runs}. The run that finds the file {@code hang} takes it, and never ends. */
    @Scheduled(fixedDelay = PERIOD_MS / 20)
    @SchedulerLock(name = "invoices", lockAtLeastFor = PERIOD_MS + "ms")
    public void sendInvoices() throws IOException {
        boolean hangs = Files.deleteIfExists(Path.of("hang"));
        String run = ProcessHandle.current().pid() + " " + System.currentTimeMillis() + " " + hangs + "\n";
        Files.writeString(Path.of("runs"), run, StandardOpenOption.APPEND);
        if (hangs) {
            new CompletableFuture<Void>().join();
        }
    }
}
