package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.stream.PendingEntries.Pending;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;

/** Decides when an XREADGROUP that waits is executed. */
final class GroupWait implements Command.Ready {

    /** A consumer that only waits is noted as used at most so often, because that costs a log entry. */
    private static final long USE_MS = 1_000;

    /** The least time until a group without pending entries is looked at again. */
    private static final long PAUSE_MS = 100;

    @Override
    public boolean test(View view, Args args) throws CommandException {
        ReadRequest request = ReadRequest.of(args, true);
        for (int i = 0; i < request.streams(); i++) {
            // Without the stream or its group, the command returns an error. The client must not wait for them.
            if (view.type(request.key(i)) != Type.STREAM) {
                return true;
            }
            GroupSource source = GroupSource.of(view, request, i);
            if (!source.readsNew()
                    || source.stream().hasAfter(source.group().lastId())
                    || claimInMs(view, request, source) == 0) {
                return true;
            }
        }
        return false;
    }

    @Override
    public long readyInMs(View view, Args args) throws CommandException {
        ReadRequest request = ReadRequest.of(args, true);
        long ms = NEVER;
        for (int i = 0; i < request.streams() && request.claimMs() != ReadRequest.NO_CLAIM; i++) {
            ms = Math.min(ms, claimInMs(view, request, GroupSource.of(view, request, i)));
        }
        return ms;
    }

    /** Returns when the first pending entry can be claimed, also one that another consumer reads from now on. */
    private static long claimInMs(View view, ReadRequest request, GroupSource source) {
        PendingEntries pending = source.group().pending();
        if (request.claimMs() == ReadRequest.NO_CLAIM) {
            return NEVER;
        } else if (!pending.hasQueue()) {
            return 0; // The command adds the queue.
        }
        for (Pending first : pending.queue()) {
            if (source.stream().contains(first.id())) {
                return Math.max(0, request.claimMs() - Math.max(0, view.timeMs() - first.deliveredMs()));
            }
        }
        return Math.max(request.claimMs(), PAUSE_MS);
    }

    @Override
    public boolean hasEffectInVain(View view, Args args) throws CommandException {
        ReadRequest request = ReadRequest.of(args, true);
        for (int i = 0; i < request.streams() && args.has(Feature.REDIS_8); i++) {
            StreamGroup.Consumer consumer =
                    GroupSource.of(view, request, i).group().consumer(args.get(request.group() + 1));
            if (consumer == null || view.timeMs() - consumer.usedMs() >= USE_MS) {
                return true;
            }
        }
        return false;
    }
}
