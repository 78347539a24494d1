package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The session of a {@link RaftClient}. Turns its events and the state of its connection into callbacks.
 *
 * <p>Threads: the client's event loop, except {@link #events}, {@link #guarded}, {@link #leadership} and {@link #elect}.
 */
final class CallbackSession implements EventSession.Listener {
    private static final Logger log = LoggerFactory.getLogger(CallbackSession.class);

    /**
     * The part of the time-out after which the client warns, counted as its {@link Lease} is. The check runs with each heartbeat, so the
     * warning comes at 0.9 at the latest.
     */
    private static final double WARNING_SHARE = 0.7;

    private final CoordinatorClient coordinator;
    private final CallbackExecutor callbacks;
    private final RaftClientImp client;
    private final EventSession session;
    private final LeaderClaims claims;
    private volatile Leadership leadership = Leadership.UNKNOWN;
    /** Whether the coordinator can check this session when it executes a write. */
    private volatile boolean guardsWrites;
    /** Whether {@code onConnectionSuspended} was the last report about the connection. */
    private boolean suspended;

    CallbackSession(CoordinatorClient coordinator, CallbackExecutor callbacks, RaftClientImp client) {
        this.coordinator = coordinator;
        this.callbacks = callbacks;
        this.client = client;
        session = new EventSession(coordinator.requests(), coordinator.config(), false, this);
        claims = new LeaderClaims(coordinator.requests(), session, this);
    }

    EventSession events() {
        return session;
    }

    /**
     * Returns the options of {@code SETSLOT}, with one that makes the write fail if this session has ended unnoticed.
     *
     * @throws CoordinatorException if this session is known to have ended
     */
    String[] guarded(String... options) {
        session.check();
        Stream<String> guard = guardsWrites ? Stream.of("SESSION", Long.toString(session.id())) : Stream.empty();
        return Stream.concat(Stream.of(options), guard).toArray(String[]::new);
    }

    /** Returns the last leadership that this session received. */
    Leadership leadership() {
        return leadership;
    }

    /** Claims the leadership of the service. */
    void elect(int epoch) {
        session.check();
        coordinator.requests().engine().run(() -> {
            if (!session.hasEnded()) {
                claims.claim(epoch);
            }
        });
    }

    /**
     * Updates the known leadership.
     *
     * @param leader its session; 0 if there is none
     */
    void leads(int epoch, long leader) {
        leadership = leadership.updated(epoch, leader);
    }

    /** Reports the result of the oldest claim. */
    void elected(int epoch, boolean won) {
        callbacks.postNotice(
                won ? user -> user.onBecomeLeader(client, epoch) : user -> user.onSelectLeaderFailed(client));
    }

    @Override
    public void began(int epoch, long leader) {
        guardsWrites = true;
        leads(epoch, leader);
    }

    @Override
    public void connectionChanged(boolean isConnected) {
        long silentMs = TimeUnit.NANOSECONDS.toMillis(session.lease().ageNanos());
        boolean isInDanger =
                !isConnected || silentMs > WARNING_SHARE * coordinator.config().sessionTimeoutMs();
        if (isInDanger == suspended) {
            return;
        }
        suspended = isInDanger;
        if (isInDanger) {
            callbacks.postWarning(RaftCallBack::onConnectionSuspended);
        } else {
            callbacks.postNotice(RaftCallBack::onConnectionResumed);
        }
    }

    @Override
    public void ended(@Nullable String whyLost) {
        if (leadership.session() == session.id()) {
            leads(leadership.epoch(), 0);
        }
        claims.end();
        if (whyLost != null) {
            callbacks.postLast(user -> user.onSessionLost(whyLost));
        }
    }

    @Override
    public void event(long seq, String kind, List<RespValue> args) {
        if (callbacks.isFull()) {
            session.lose(CallbackExecutor.MAX_WAITING + " events wait for the callbacks; make the callbacks faster");
            return;
        }
        switch (kind) {
            case "member-join" -> {
                int idx = args.get(0).asInt();
                String address = args.get(1).asText();
                callbacks.post(user -> user.onMemberJoin(idx, address));
            }
            case "member-leave" -> {
                String address = args.get(0).asText();
                callbacks.post(user -> user.onMemberLeave(address));
            }
            case "leader-failed" -> {
                int epoch = args.get(0).asInt();
                leads(epoch, 0);
                callbacks.postNotice(user -> user.onLeaderFailed(epoch));
            }
            case "elected" -> leads(args.get(0).asInt(), args.get(1).asLong());
            case "deposed" -> {
                int epoch = args.get(0).asInt();
                claims.deposed(epoch);
                leads(epoch, 0);
                callbacks.postWarning(user -> user.onDeposed(epoch));
            }
            case "slot" -> {
                int idx = args.get(0).asInt();
                String info = args.get(1).asNullableText();
                callbacks.post(user -> user.onSlotChanged(idx, info));
            }
            case "map" -> {
                long version = args.get(0).asLong();
                callbacks.post(user -> user.onShardMapChanged(version));
            }
            case "level" -> {
                int level = args.get(0).asInt();
                callbacks.post(user -> user.onLevelChanged(level));
            }
            case "users" -> {
                long version = args.get(0).asLong();
                callbacks.post(user -> user.onUsersChanged(version));
            }
            // The events of elections are for ServiceClient, and a newer coordinator may send further ones.
            default -> log.debug("ignored the event '{}'", kind);
        }
    }
}
