package io.raftkv.callback;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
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
    private static final int MAX_DATA_BYTES = 4 * 1024;

    private final SessionKeeper keeper;
    private final int index;
    private final String address;
    private final Member member = new Member();
    private final AtomicBoolean isClosed = new AtomicBoolean();
    /** Completes when no request of this registration can follow any more. */
    private final CompletableFuture<Void> left = new CompletableFuture<>();

    private volatile String data;

    Registration(SessionKeeper keeper, int index, String address, String data) {
        check(index, address);
        this.data = checked(data);
        this.keeper = keeper;
        this.index = index;
        this.address = address;
    }

    private static String checked(String data) {
        int bytes = data.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_DATA_BYTES) {
            throw new IllegalArgumentException(
                    "the data have " + bytes + " bytes in UTF-8; allowed: up to " + MAX_DATA_BYTES);
        }
        return data;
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

    /**
     * Replaces the data of this member, see {@link ServiceClient#register(String, String)}. After a {@link CoordinatorException}, it has the
     * old ones again.
     *
     * @throws IllegalStateException if this registration is closed
     */
    public synchronized void update(String newData) {
        String old = data;
        checked(newData);
        if (isClosed.get()) {
            throw new IllegalStateException("the registration of " + address + " is closed");
        }
        keeper.confirm("MEMBER.JOIN", () -> send(newData), () -> send(old).complete(null));
    }

    /** Completes when the coordinator has the data. If the future has completed before, a refusal is repeated. */
    private CompletableFuture<Void> send(String next) {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        keeper.execute(() -> {
            data = next;
            member.joinAgain(sent);
        });
        return sent;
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
        /** Completes when the coordinator has this member with its present data. */
        CompletableFuture<Void> joined = new CompletableFuture<>();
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
            CompletableFuture<Void> awaited = joined;
            List<String> command = new ArrayList<>(
                    List.of("MEMBER.JOIN", Long.toString(session.id()), Integer.toString(index), address));
            if (!data.isEmpty()) {
                command.add(data);
            }
            request(session, command.toArray(String[]::new)).whenComplete((reply, failure) -> {
                if (failure == null) {
                    awaited.complete(null);
                } else {
                    keeper.failed("register", failure, awaited, failures, () -> join(session, failures + 1));
                }
            });
        }

        void joinAgain(CompletableFuture<Void> awaited) {
            joined = awaited;
            if (keeper.closed().isDone()) {
                stop();
            } else if (joinedIn != null) {
                join(joinedIn, 0);
            }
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
        public void giveBack() {
            close();
        }

        @Override
        public CompletableFuture<?> stop() {
            joined.completeExceptionally(SessionKeeper.clientClosed());
            return CompletableFuture.completedFuture(null);
        }
    }
}
