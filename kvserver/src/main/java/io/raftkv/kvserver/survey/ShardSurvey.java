package io.raftkv.kvserver.survey;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.migration.Migrator;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.ShardLoad;
import io.raftkv.protocol.ShardSize;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures one shard while this server leads it. The sample of its keys is kept until the slots or the size of the shard have changed, or for a
 * minute of writes.
 *
 * <p>Threads: the control thread. The sample is taken on the loop of the shard.
 */
final class ShardSurvey {
    static final String PLAIN = "the databases of the plain port";

    private static final Logger LOG = LoggerFactory.getLogger(ShardSurvey.class);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final double KEPT_SECONDS = 60;

    /** With fewer requests per second, the statistics have too few samples, and no shard needs a split. */
    private static final long LEAST_REQUESTS = 10;

    private static final int SHOWN_KEY_BYTES = 128;

    /** Of the last sample. */
    private enum State {
        RUNNING,
        DONE,
        ABANDONED
    }

    private final ShardGroup shard;
    private final Migrator.Sizes limits;
    private final LoopTimes loops;

    private long requestsBefore;

    // The shard when the last sample began.
    private BitSet sampledSlots = new BitSet();
    private long sampledBytes = -1;
    private long sampledIndex;
    private double sampledSecondsAgo;

    private volatile State state = State.DONE;
    private volatile KeySample.Result sample = KeySample.Result.UNKNOWN;

    ShardSurvey(ShardGroup shard, Migrator.Sizes limits, LoopTimes loops) {
        this.shard = shard;
        this.limits = limits;
        this.loops = loops;
        this.requestsBefore = shard.requests();
    }

    /** @param seconds since the last call */
    ShardLoad measure(double seconds, Traffic traffic) {
        ShardSize size = shard.size();
        long bytes = size.bytes();
        BitSet slots = shard.ownership().served();
        long received = shard.requests();
        long requests = Math.round((received - requestsBefore) / seconds);
        requestsBefore = received;
        sampledSecondsAgo += seconds;

        boolean hasSameSlots = slots.equals(sampledSlots);
        KeySample.Result known = hasSameSlots ? sample : KeySample.Result.UNKNOWN;
        long index = shard.group().status().lastApplied();
        boolean isOld = Math.abs(bytes - sampledBytes) > sampledBytes / 16
                || sampledSecondsAgo > KEPT_SECONDS && index != sampledIndex;
        if (state == State.ABANDONED || state == State.DONE && (isOld || !hasSameSlots)) {
            state = State.RUNNING;
            sample = known;
            sampledSlots = slots;
            sampledBytes = bytes;
            sampledIndex = index;
            sampledSecondsAgo = 0;
            shard.execute(() -> step(new KeySample(limits)));
        }
        if (requests < LEAST_REQUESTS) {
            return new ShardLoad(size, requests, known.cut(), ShardLoad.Cut.UNKNOWN, "");
        }
        SlotWeights weights = traffic.of(slots);
        ShardLoad.Cut byLoad = weights.cut(
                (double) requests,
                shard.keyCount() > shard.engine().size(0) ? PLAIN : "commands without keys",
                known.staying());
        Key hot = traffic.keyAbove(requests / 2.0, slots);
        return new ShardLoad(size, requests, known.cut(), byLoad, hot == null ? "" : printable(hot.bytes()));
    }

    private void step(KeySample keys) {
        loops.addCurrentThread();
        if (!shard.view().ready()) { // The data may be closed or replaced.
            state = State.ABANDONED;
            return;
        }
        KeySample.Result result = KeySample.Result.UNKNOWN;
        try {
            result = keys.step(shard.engine());
        } catch (RuntimeException e) {
            LOG.debug("shard {}: could not sample its keys", shard.shard(), e);
        }
        if (result != null) {
            shard.setMiddle(result.cut().slot());
            sample = result;
            state = State.DONE;
        } else {
            shard.group().loop().schedule(PAUSE_NANOS, () -> step(keys));
        }
    }

    /** Returns the beginning of a key, with escapes for all that a terminal might interpret. */
    static String printable(byte[] key) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < Math.min(key.length, SHOWN_KEY_BYTES); i++) {
            boolean isPlain = key[i] >= ' ' && key[i] <= '~' && key[i] != '\\' && key[i] != '"';
            text.append(
                    isPlain
                            ? String.valueOf((char) key[i])
                            : "\\x" + HexFormat.of().toHexDigits(key[i]));
        }
        return key.length > SHOWN_KEY_BYTES ? text + "..." : text.toString();
    }
}
