package io.raftkv.callback;

import io.raftkv.protocol.Fence;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the slots of a service and claims its leadership. Callbacks receive this part of {@link RaftClient}.
 *
 * <p>Most methods wait for the coordinator, for 10 seconds at most ({@link ClientConfig#requestTimeoutMs()}). They throw a {@link
 * CoordinatorException}, whose {@link CoordinatorException#mayHaveHappened()} returns whether the request may have been executed.
 * After the end of the session, only reads work.
 *
 * <p>Threads: any, also in callbacks.
 */
public class RaftClientImp {
    private volatile @Nullable Link link;

    /** The connection of a client to the coordinator. */
    record Link(CoordinatorClient coordinator, CallbackSession callbacks) {
        EventSession session() {
            return callbacks.events();
        }

        String service() {
            return coordinator.config().service();
        }
    }

    RaftClientImp() {}

    void link(@Nullable Link made) {
        this.link = made;
    }

    @Nullable
    Link linkOrNull() {
        return link;
    }

    Link link() {
        Link made = link;
        if (made == null) {
            throw new IllegalStateException("the client is not connected; call connect first");
        }
        return made;
    }

    /** Returns the connection for a request. {@link RaftClient} opens it first if the program has not done so. */
    Link connected() {
        return link();
    }

    /** Called after each {@link #setSlot(int, String)}. */
    void slotWritten(int idx, String info) {}

    /**
     * Claims the leadership of the service, without blocking. The largest epoch wins; a claim with an equal or smaller epoch loses.
     * The result is one call of {@link RaftCallBack#onBecomeLeader} or {@link RaftCallBack#onSelectLeaderFailed}. The claim has no
     * deadline. If the session ends before the result, {@link RaftCallBack#onSessionLost} follows instead.
     *
     * @param epoch not negative, and at most 2^20 above the epoch in force. 0 never wins, and neither does the epoch in which this
     *     client leads already.
     * @throws CoordinatorException with the code SESSIONEXPIRED if the session has ended
     */
    public void electLeader(int epoch) {
        if (epoch < 0) {
            throw new IllegalArgumentException("epoch " + epoch + " is negative; allowed: from 0 up");
        }
        connected().callbacks().elect(epoch);
    }

    /**
     * Sets a slot. This client need not lead the service. The array of slots grows if necessary. Returns when the change is
     * committed. In a client without {@link RaftClient#connect}, the first call also joins the service, with {@code info} as address.
     *
     * @param idx 0 to 65,535
     * @param info up to 64 KiB of UTF-8
     * @throws CoordinatorException with the code FENCED if the slot was set with a fence, or SESSIONEXPIRED
     * @throws IllegalArgumentException if an argument is out of range
     */
    public void setSlot(int idx, String info) {
        Link made = connected();
        made.coordinator().set(made.service(), idx, info, made.callbacks().guarded());
        slotWritten(idx, info);
    }

    /**
     * Sets a slot if this client leads the service in the given epoch. The coordinator checks the epoch when it executes the write.
     * So a leader that was paused and replaced without noticing cannot overwrite its successor's data.
     *
     * @throws CoordinatorException with the code FENCED if this client does not lead in that epoch; the slot is unchanged then
     */
    public void setSlot(int idx, String info, int epoch) {
        Link made = connected();
        made.session().check();
        String session = Long.toString(made.session().id());
        made.coordinator().set(made.service(), idx, info, "EPOCH", session, Integer.toString(epoch));
    }

    /**
     * Sets a slot together with a fence, if the slot has no larger fence. For writers that are ordered by other numbers than the
     * epochs of this service.
     *
     * @throws CoordinatorException with the code FENCED if the slot has a larger fence; the slot is unchanged then
     */
    public void setSlot(int idx, String info, Fence fence) {
        Link made = connected();
        made.coordinator().set(made.service(), idx, info, made.callbacks().guarded(CoordinatorClient.options(fence)));
    }

    /** Returns all slots by index, in a new list. A slot that was never set is null. The read is linearizable. */
    @SuppressWarnings("NonApiType") // The return type is part of the published interface.
    public ArrayList<@Nullable String> getCurrentSlot() {
        Link made = connected();
        return new ArrayList<>(made.coordinator().slots(made.service()));
    }

    /** Returns the addresses of all present members, in a new list. The read is linearizable. */
    @SuppressWarnings("NonApiType") // The return type is part of the published interface.
    public ArrayList<String> getCurrentAlive() {
        Link made = connected();
        return new ArrayList<>(made.coordinator().alive(made.service()));
    }

    /**
     * Returns the last leadership that this client has received, without blocking. It may be out of date. It no longer names
     * this client once that is deposed, or its session has ended. {@link RaftCallBack#onSelectLeaderFailed} can compute the next epoch
     * from it if the service has no leader.
     *
     * @throws IllegalStateException if the client is not connected yet
     */
    public Leadership leadership() {
        return link().callbacks().leadership();
    }

    /** Returns the id of this client's session. The coordinator uses it in errors and member lists. */
    public long sessionId() {
        return link().session().id();
    }

    /** Returns a client for other requests, over the same connection. It is closed with this client. */
    public CoordinatorClient coordinator() {
        return connected().coordinator();
    }
}
