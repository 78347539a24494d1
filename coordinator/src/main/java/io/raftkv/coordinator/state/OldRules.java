package io.raftkv.coordinator.state;

import io.raftkv.protocol.Fence;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;

/**
 * Executes a command that was {@linkplain CommandCodec#CONVERTED converted} from the first format. The old release has acknowledged its
 * result, so later limits and checks must not refuse it. Nothing here may change.
 *
 * <p>Threads: the group's event loop.
 */
final class OldRules extends CommandApplier {
    private static final int MAX_SERVICES = 1_024;

    private final StateData data;

    OldRules(StateData data) {
        super(data, 0, 0);
        this.data = data;
    }

    @Override
    boolean hasRoomFor(String name) {
        return data.services.size() < MAX_SERVICES;
    }

    @Override
    Bytes memberAddress(String service, Bytes address) {
        return address;
    }

    /** Each service had the limit of bytes for itself, and FORCE never lowered a fence. */
    @Override
    RespValue setSlot(Command.SetSlot command) {
        Service service = service(command.service());
        service.checkEpoch(command.claim());
        Fence held = service.slots.fence(command.index());
        Fence offered = command.fence();
        boolean keepsFence = command.force() && held != null && offered != null && held.compareTo(offered) > 0;
        service.slots.set(
                keepsFence
                        ? new Command.SetSlot(
                                command.service(), command.index(), command.text(), command.claim(), held, true)
                        : command,
                service.slots.textBytes(),
                data.level);
        return RespValue.ok();
    }

    /** The voters did not have to be bound. */
    @Override
    RespValue placeShard(Command.PlaceShard command) {
        data.shards.place(command.placement(), server -> true);
        return RespValue.ok();
    }
}
