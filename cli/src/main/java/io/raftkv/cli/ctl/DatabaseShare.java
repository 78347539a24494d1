package io.raftkv.cli.ctl;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Signals;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.overview.Json;
import io.raftkv.overview.PlainKeys;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.share.SharingLock;
import io.raftkv.transfer.share.SharingRun;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Executes {@code database share}, and prints the result.
 *
 * <p>Threads: the run has its own, while the caller waits for it or for CTRL+C.
 */
record DatabaseShare(CtlSession session, int number, FormatOption format) {
    int run(boolean cancels, Duration longest) {
        int level = session.coordinator().level();
        if (!Feature.ONE_KEYSPACE.isIn(level)) {
            throw new IllegalStateException("a shared database " + Feature.ONE_KEYSPACE.missingAt(level));
        }
        // The message must be printed in here, because the process ends right afterwards if it has received a signal.
        return Signals.interrupting(() -> {
            try (SharingLock lock = SharingLock.take(session.config(), longest, session.console());
                    ClusterServers cluster = new ClusterServers(session.config())) {
                SharingRun run = new SharingRun(session.console(), cluster, session.servers(), lock, number);
                if (cancels) {
                    printCancelled(run, complete(run, run::cancel));
                } else {
                    if (cluster.sharedDatabase() == ClusterServers.NONE_SHARED) {
                        new SharingWarnings(session, number, session.serverAddresses())
                                .expected()
                                .forEach(session::warn);
                    }
                    printShared(complete(run, run::share));
                }
                return ExitCode.OK;
            } catch (IOException | ExecutionException e) {
                session.warn("(error) " + FailureText.of(e));
                return ExitCode.FAILED;
            }
        });
    }

    private <T> T complete(SharingRun run, Callable<T> work) throws ExecutionException {
        FutureTask<T> task = new FutureTask<>(work);
        new Thread(task, "raftkv-share").start();
        while (true) {
            try {
                return task.get();
            } catch (InterruptedException e) {
                run.stop();
                session.warn("\ngoing back, unless the last step has begun; please wait");
            }
        }
    }

    private void printCancelled(SharingRun run, OptionalLong removed) {
        if (format.json()) {
            Map<String, Object> fields = fields("whole");
            fields.put("removed", removed.orElse(0));
            session.print(Json.of(fields));
        } else {
            session.print(
                    removed.isEmpty()
                            ? "database " + number + " is whole; there is no run to cancel"
                            : run.opened(removed.getAsLong()));
        }
    }

    private void printShared(SharingRun.Summary summary) {
        awaitServers();
        if (format.json()) {
            Map<String, Object> fields = fields("shared");
            fields.put("copied", summary.copied());
            fields.put("evicted", summary.evicted());
            fields.put("pause-ms", summary.pauseMs());
            session.print(Json.of(fields));
        } else if (summary.wasShared()) {
            session.print("database " + number + " is already shared");
        } else if (summary.pauseMs() == 0) {
            session.print("database " + number + " is shared; it was empty");
        } else {
            session.print(String.format(
                    Locale.ROOT,
                    "database %d is shared: copied and compared %,d keys%s; this run held the writes for %.1f s",
                    number,
                    summary.copied(),
                    summary.evicted() == 0
                            ? ""
                            : String.format(Locale.ROOT, ", %,d more were evicted", summary.evicted()),
                    summary.pauseMs() / 1e3));
        }
    }

    private Map<String, Object> fields(String phase) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("database", number);
        fields.put("phase", phase);
        return fields;
    }

    /** A server that has replied to a read uses the shared database: the shard has redirected it, if the coordinator was not quicker. */
    private void awaitServers() {
        Map<String, CompletableFuture<RespValue>> replies = new LinkedHashMap<>();
        try {
            session.serverAddresses()
                    .forEach(server -> replies.put(
                            server, session.servers().ask(server, PlainKeys.on(number, List.of("EXISTS", "key")))));
        } catch (CoordinatorException e) {
            session.warn("the servers were not asked; each changes over at its next command: " + FailureText.of(e));
        }
        replies.forEach((server, reply) -> {
            String trouble = reply.handle((value, failure) -> failure != null
                            ? ReplicaReader.reason(failure)
                            : value.isError() ? value.errorMessage() : "")
                    .join();
            if (!trouble.isEmpty()) {
                session.warn(server + " has not confirmed (" + trouble + "); it changes over at its next command");
            }
        });
    }
}
