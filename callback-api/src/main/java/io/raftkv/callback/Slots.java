package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the slots of a service, with versions and conditions.
 *
 * <pre>{@code
 * int workerId = service.slots().owned().takeFree("10.0.0.7:9000").index(); // Ends with this client's session.
 * service.slots().fencedBy(lock.token()).set(7, "paid");                    // Only while the lock is held.
 * }</pre>
 *
 * <p>Reads are linearizable. A write returns when it is committed, and is executed once. Methods fail with a {@link CoordinatorException},
 * or with an {@link IllegalArgumentException} for an index outside 0 to 65,535 or a text of more than 64 KiB. Writes need feature level 4.
 *
 * <p>Threads: any.
 */
public final class Slots {
    /** The version of a slot that has no text. */
    public static final long EMPTY = 0;

    private final CoordinatorClient coordinator;
    private final String service;
    private final Executor executor;
    private final @Nullable SessionKeeper keeper;
    private final @Nullable SlotOwner owner;
    private final List<String> conditions;

    /** @param keeper null if there is no session */
    Slots(CoordinatorClient coordinator, String service, Executor executor, @Nullable SessionKeeper keeper) {
        this.coordinator = coordinator;
        this.service = service;
        this.executor = executor;
        this.keeper = keeper;
        this.owner = null;
        this.conditions = List.of();
    }

    private Slots(Slots base, @Nullable SlotOwner owner, List<String> more) {
        this.coordinator = base.coordinator;
        this.service = base.service;
        this.executor = base.executor;
        this.keeper = base.keeper;
        this.owner = owner;
        this.conditions = Stream.concat(base.conditions.stream(), more.stream()).toList();
    }

    /**
     * Returns a view whose writes make the client's session the owner of the slot. The slot is emptied when that session ends, and does not
     * return in the next one. Other writes leave the owner as it is.
     *
     * <p>The view belongs to the session in which it is first used. After that has ended, its writes fail with SESSIONEXPIRED. So it never
     * takes a slot back from its next owner.
     *
     * @throws IllegalStateException if these slots are not those of a {@link ServiceClient}
     */
    public Slots owned() {
        if (keeper == null) {
            throw new IllegalStateException("only a session can own slots; use a ServiceClient");
        }
        return new Slots(this, new SlotOwner(keeper, executor), List.of());
    }

    /**
     * Returns a future that completes when the session of an {@link #owned} view is no longer certain, on a thread for listeners. That is
     * before another client can get its slots. If the session survives, this view still owns them, and can clear them. Closing the client
     * counts as a loss.
     *
     * @throws IllegalStateException if this view owns no slots
     */
    public CompletableFuture<Void> lost() {
        return loss().future();
    }

    /** Calls a listener once, when {@link #lost} completes. What it throws is logged. */
    public void onLost(Runnable listener) {
        loss().listen(listener);
    }

    private Loss loss() {
        if (owner == null) {
            throw new IllegalStateException("only owned slots can be lost; call owned() first");
        }
        return owner.loss();
    }

    /**
     * Returns a view whose writes fail with the code FENCED unless a leader or lock of this service has the token when they are executed.
     * The token takes the place of an earlier one.
     */
    public Slots fencedBy(long token) {
        if (token <= 0) {
            throw new IllegalArgumentException(token + " is no fencing token");
        }
        return new Slots(this, owner, List.of("TOKEN", Long.toString(token)));
    }

    /** Returns a view that also changes slots that were written with a {@link io.raftkv.protocol.Fence}. */
    public Slots forced() {
        return new Slots(this, owner, List.of("FORCE"));
    }

    /** Returns a slot, unless it is empty. */
    public Optional<Slot> get(int index) {
        return coordinator.ask(Slot::ifPresent, "SLOT.GET", service, checked(index));
    }

    /** Like {@link #get}, without blocking. The future completes on a thread for listeners. */
    public CompletableFuture<Optional<Slot>> getAsync(int index) {
        return coordinator.askAsync(executor, Slot::ifPresent, "SLOT.GET", service, checked(index));
    }

    /** Returns all slots that have a text, by index. */
    public List<Slot> list() {
        return coordinator.ask(reply -> reply.asRow(2).get(1).asList(Slot::of), "SLOT.LIST", service);
    }

    /** Writes a slot, and returns it with its new version. */
    public Slot set(int index, String text) {
        return coordinator.ask(written(text), put(index, text));
    }

    /** Like {@link #set}, without blocking. Writes that are open together may be executed in any order. */
    public CompletableFuture<Slot> setAsync(int index, String text) {
        return coordinator.askAsync(executor, written(text), put(index, text));
    }

    /**
     * Writes a slot if it has a version.
     *
     * @param version of the slot as it was read, or {@link #EMPTY}
     * @return the slot with its new version; nothing if it had another version, and is unchanged
     */
    public Optional<Slot> compareAndSet(int index, long version, String text) {
        return unlessChanged(put(index, text, "IFVERSION", checkedVersion(version)))
                .map(written(text));
    }

    /** Writes the first slot that is empty, and returns it. */
    public Slot takeFree(String text) {
        check(0, text);
        return coordinator.ask(written(text), write(owner(), "SLOT.PUT", service, "FREE", text));
    }

    /** Empties a slot. */
    public void clear(int index) {
        delete(checked(index), List.of());
    }

    /** Empties a slot if it has this version. Returns whether it had. */
    public boolean compareAndClear(int index, long version) {
        return delete(checked(index), List.of("IFVERSION", checkedVersion(version)));
    }

    private boolean delete(String index, List<String> options) {
        List<String> inSession =
                Stream.concat(owner().stream(), options.stream()).toList();
        try {
            return unlessChanged(write(inSession, "SLOT.DEL", service, index)).isPresent();
        } catch (CoordinatorException e) {
            if (owner == null || !e.is("ERR")) {
                throw e;
            }
            // Nodes of release 0.3 refuse the owner.
            return unlessChanged(write(options, "SLOT.DEL", service, index)).isPresent();
        }
    }

    /** Reads {@code [index, version, owner]}. */
    private static Function<RespValue, Slot> written(String text) {
        return reply -> {
            List<RespValue> row = reply.asRow(3);
            return new Slot(
                    row.get(0).asInt(), text, row.get(1).asLong(), row.get(2).asLong());
        };
    }

    private Optional<RespValue> unlessChanged(String[] command) {
        try {
            return Optional.of(coordinator.ask(reply -> reply, command));
        } catch (CoordinatorException e) {
            if (e.is(CoordinatorException.CHANGED)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private String[] put(int index, String text, String... options) {
        check(index, text);
        List<String> all = new ArrayList<>(owner());
        all.addAll(List.of(options));
        return write(all, "SLOT.PUT", service, Integer.toString(index), text);
    }

    private List<String> owner() {
        return owner == null ? List.of() : List.of("OWNER", Long.toString(owner.id()));
    }

    private String[] write(List<String> options, String... command) {
        List<String> all = new ArrayList<>(List.of(command));
        all.addAll(options);
        all.addAll(conditions);
        return all.toArray(String[]::new);
    }

    private static String checkedVersion(long version) {
        if (version < EMPTY) {
            throw new IllegalArgumentException("version " + version + " is negative; allowed: from 0 up");
        }
        return Long.toString(version);
    }

    private static String checked(int index) {
        check(index, "");
        return Integer.toString(index);
    }

    static void check(int index, String text) {
        if (index < 0 || index > CoordinatorClient.MAX_SLOT_INDEX) {
            throw new IllegalArgumentException(
                    "slot index " + index + " is out of range; allowed: 0 to " + CoordinatorClient.MAX_SLOT_INDEX);
        }
        int bytes = text.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > CoordinatorClient.MAX_SLOT_BYTES) {
            throw new IllegalArgumentException("the text for slot " + index + " has " + bytes
                    + " bytes in UTF-8; allowed: up to " + CoordinatorClient.MAX_SLOT_BYTES);
        }
    }
}
