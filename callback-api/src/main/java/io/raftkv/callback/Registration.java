package io.raftkv.callback;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The membership of this client in its service, from {@link ServiceClient#register} until it is closed. After a lost session it returns by
 * itself.
 *
 * <p>Threads: any.
 */
public final class Registration implements AutoCloseable {
    private static final int MAX_ADDRESS_BYTES = 256;

    private final SessionKeeper keeper;
    private final int index;
    private final String address;
    private final Member member = new Member();
    private final AtomicBoolean isClosed = new AtomicBoolean();
    /** Completes when no request of this registration can follow any more. */
    private final CompletableFuture<Void> left = new CompletableFuture<>();

    Registration(SessionKeeper keeper, int index, String address) {
        check(index, address);
        this.keeper = keeper;
        this.index = index;
        this.address = address;
    }

    static boolean isAddress(String text) {
        return !text.isEmpty() && text.getBytes(StandardCharsets.UTF_8).length <= MAX_ADDRESS_BYTES;
    }

    static void check(int index, String address) {
        if (index < 0) {
            throw new IllegalArgumentException("index " + index + " is negative; allowed: from 0 up");
        }
        if (!isAddress(address)) {
            int bytes = address.getBytes(StandardCharsets.UTF_8).length;
            throw new IllegalArgumentException(
                    "the address has " + bytes + " bytes in UTF-8; allowed: 1 to " + MAX_ADDRESS_BYTES);
        }
    }

    /**
     * Completes when this client is a member.
     *
     * @param last the previous registration of this client, or null
     * @throws IllegalStateException if that is not closed
     */
    CompletableFuture<Void> startAfter(@Nullable Registration last) {
        if (last != null && !last.isClosed.get()) {
            throw new IllegalStateException(
                    "this client is registered as " + last.address + "; close that registration first");
        }
        member.requests = last == null ? member.requests : last.left;
        return keeper.onLoop(() -> {
            keeper.add(member);
            return member.joined;
        });
    }

    /** Returns the address of this member. */
    public String address() {
        return address;
    }

    /** Leaves the service. If the coordinator does not reply within the session's time-out, this continues in the background. */
    @Override
    public void close() {
        if (!isClosed.getAndSet(true)) {
            keeper.onLoop(member::leave).whenComplete((nothing, failure) -> left.complete(null));
        }
        keeper.awaitRelease(CompletableFuture.completedFuture(null), left);
    }

    /** Threads: the client's event loop. */
    private final class Member implements SessionKeeper.Dependent {
        final CompletableFuture<Void> joined = new CompletableFuture<>();
        /** Each request waits for the last one, so that none overtakes another. */
        CompletableFuture<?> requests = CompletableFuture.completedFuture(null);

        private @Nullable EventSession joinedIn;

        @Override
        public void restore(EventSession session) {
            if (session != joinedIn) {
                joinedIn = session;
                join(session, 0);
            }
        }

        private void join(EventSession session, int failures) {
            if (isClosed.get()) {
                return;
            }
            request(session, "MEMBER.JOIN", Long.toString(session.id()), Integer.toString(index), address)
                    .whenComplete((reply, failure) -> {
                        if (failure == null) {
                            joined.complete(null);
                        } else {
                            keeper.failed("register", failure, joined, failures, () -> join(session, failures + 1));
                        }
                    });
        }

        private CompletableFuture<?> request(EventSession session, String... args) {
            requests = requests.handle((result, failure) -> session).thenCompose(in -> keeper.send(in, args));
            return requests;
        }

        CompletableFuture<Void> leave() {
            keeper.remove(this);
            EventSession session = keeper.session();
            return session == null
                    ? CompletableFuture.completedFuture(null)
                    : keeper.release(session, request(session, "MEMBER.LEAVE", Long.toString(session.id())));
        }

        @Override
        public CompletableFuture<?> stop() {
            joined.completeExceptionally(SessionKeeper.clientClosed());
            return CompletableFuture.completedFuture(null);
        }
    }
}
