package io.raftkv.cli.combined;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.protocol.UserLines;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the {@link FileUsers} of a node to its cluster, as far as they have changed. Each step may be repeated after a crash.
 *
 * <p>Threads: one, which it blocks.
 *
 * @param file has the users that the node has sent last
 * @param isAlone whether no other node shares the users
 */
record UserSender(FileUsers users, Path file, CoordinatorClient client, boolean isAlone) {
    private static final Logger LOG = LoggerFactory.getLogger(UserSender.class);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    /** Returns the version of the cluster's users that has the changes; 0 if there are none. Waits for a majority of the coordinator. */
    long send() throws IOException, InterruptedException {
        FileUsers sent = FileUsers.load(file);
        long version = users.equals(Objects.requireNonNullElse(sent, FileUsers.NONE)) ? 0 : sendUntilDone();
        if (!users.equals(sent)) {
            users.store(file);
        }
        return version;
    }

    private long sendUntilDone() throws IOException, InterruptedException {
        while (true) {
            try {
                return attempt();
            } catch (ExecutionException | CoordinatorException e) {
                Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
                if (!(cause instanceof CoordinatorException refusal)
                        || refusal.is("ERR")
                        || refusal.is(CoordinatorException.REFUSED)) {
                    throw new IllegalStateException(
                            "the cluster refuses the users of this node: " + FailureText.of(e), e);
                }
                Poll.pause(RETRY_PAUSE);
            }
        }
    }

    private long attempt() throws IOException, InterruptedException, ExecutionException {
        UserLines present = client.users(-1).orElseThrow();
        if (present.version() == 0 && !Files.exists(file)) {
            FileUsers.NONE.store(file); // The cluster is new, so all users of this node count as changes.
        }
        for (String[] change : users.changes(FileUsers.load(file), present.lines(), isAlone)) {
            client.call(change).get();
            if (change[0].equals(FileUsers.DELETE)) {
                LOG.warn("deleted user {} from the cluster, because the configuration names it no more", change[1]);
            }
        }
        return client.users(-1).orElseThrow().version();
    }
}
