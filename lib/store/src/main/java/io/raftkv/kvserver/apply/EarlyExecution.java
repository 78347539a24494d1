package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.apply.CommandLog.Observer;
import io.raftkv.kvserver.command.EarlyLimits;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Meter;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.EntryInfo;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Executes an entry before {@link Feature#WHOLE_WRITES}. The {@link EarlyLimits} refuse single commands, and nothing is undone. Old entries
 * must have their old results, so these rules never change.
 *
 * <p>Threads: the loop of the shard.
 */
final class EarlyExecution extends Execution {
    EarlyExecution(CommandLog log, EntryInfo entry, int level, Engine engine, @Nullable Observer observer) {
        super(log, entry, level, Allowance.DEFAULT, engine, observer);
    }

    @Override
    long maxGrowth() {
        return EarlyLimits.ENTRY_BYTES;
    }

    @Override
    long maxBytes() {
        return 0;
    }

    @Override
    @Nullable
    Meter meter() {
        return null;
    }

    @Override
    long steps() {
        return log.steps;
    }

    @Override
    void step(long count) {
        log.steps += count;
    }

    @Override
    RespValue alone(Queued call, int length, boolean mayBeLong) {
        return execute(call);
    }

    @Override
    RespValue unit(List<byte[]> commands, int length) {
        List<RespValue> replies = new ArrayList<>(commands.size());
        long left = EarlyLimits.TRANSACTION_STEPS;
        for (byte[] command : commands) {
            if (left <= 0) {
                replies.add(EarlyLimits.TOO_MANY_STEPS_REPLY);
                continue;
            }
            long before = log.steps;
            RespValue reply = execute(decode(command), Math.min(left, Engine.MAX_STEPS));
            replies.add(reply);
            left -= log.steps - before + ReplySize.of(reply) / EarlyLimits.REPLY_BYTES_PER_STEP;
            log.place++;
        }
        return RespValue.array(replies);
    }

    @Override
    RespValue execute(Queued call) {
        return execute(call, Engine.MAX_STEPS);
    }

    @Override
    RespValue execute(Queued call, long maxSteps) {
        return log.growth.isTooFast() && call.command().needsMemory()
                ? Errors.NO_MEMORY_REPLY
                : super.execute(call, maxSteps);
    }

    @Override
    RespValue run(Queued call, long maxSteps) {
        long bytesBefore = engine.bytes();
        RespValue reply = super.run(call, maxSteps);
        log.steps += engine.lastSteps();
        log.growth.add(EarlyLimits.growth(call.command(), engine.bytes() - bytesBefore));
        return reply;
    }
}
