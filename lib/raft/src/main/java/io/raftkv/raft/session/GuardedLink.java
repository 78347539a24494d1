package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.replica.UserCode;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Calls the link of the embedding program. An attempt ends at most once, with a {@link SessionReply} or a failure. If the link
 * throws or returns something else, the request may have been sent, so its outcome is unknown.
 *
 * <p>Threads: see {@link SessionLink}.
 */
final class GuardedLink implements SessionLink {
    private final SessionLink link;
    private final UserCode.Frequent guard;

    GuardedLink(SessionLink link) {
        this.link = link;
        this.guard = new UserCode.Frequent(link);
    }

    @Override
    public void register(String label, Completion completion) {
        send(completion, attempt -> link.register(label, attempt));
    }

    @Override
    public void command(long session, long sequence, long ackedBelow, Bytes command, Completion completion) {
        send(completion, attempt -> link.command(session, sequence, ackedBelow, command, attempt));
    }

    @Override
    public void close(long session, Completion completion) {
        send(completion, attempt -> link.close(session, attempt));
    }

    private void send(Completion completion, Consumer<Completion> request) {
        Attempt attempt = new Attempt(completion);
        if (!guard.run(() -> request.accept(attempt))) {
            attempt.failed(new RaftException.OutcomeUnknown("the link threw an exception"));
        }
    }

    private static final class Attempt implements Completion {
        private final Completion completion;
        private final AtomicBoolean hasEnded = new AtomicBoolean();

        Attempt(Completion completion) {
            this.completion = completion;
        }

        @Override
        public void succeeded(@Nullable Object result) {
            if (!(result instanceof SessionReply)) {
                failed(new RaftException.OutcomeUnknown("the link replied with something else than a SessionReply"));
            } else if (hasEnded.compareAndSet(false, true)) {
                completion.succeeded(result);
            }
        }

        @Override
        public void failed(RaftException failure) {
            if (hasEnded.compareAndSet(false, true)) {
                completion.failed(failure);
            }
        }
    }
}
