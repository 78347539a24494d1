package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the events of the coordinator into callbacks.
 *
 * <p>Threads: the client's event loop.
 */
final class EventDecoder {
    private static final Logger log = LoggerFactory.getLogger(EventDecoder.class);

    private final EventSession session;
    private final LeaderClaims claims;
    private final CallbackExecutor callbacks;

    EventDecoder(EventSession session, LeaderClaims claims, CallbackExecutor callbacks) {
        this.session = session;
        this.claims = claims;
        this.callbacks = callbacks;
    }

    /**
     * Handles an event.
     *
     * @throws IllegalArgumentException or IndexOutOfBoundsException if the event has an unexpected form
     */
    void handle(String kind, List<RespValue> args) {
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
                session.leads(epoch, 0);
                callbacks.postNotice(user -> user.onLeaderFailed(epoch));
            }
            case "elected" -> session.leads(args.get(0).asInt(), args.get(1).asLong());
            case "deposed" -> {
                int epoch = args.get(0).asInt();
                claims.deposed(epoch);
                session.leads(epoch, 0);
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
            // A newer coordinator may send further events.
            default -> log.debug("ignored the unknown event '{}'", kind);
        }
    }
}
