package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.Queued;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotRange;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Logs that no simulated cluster writes. The keys b, c and a have the slots 3,300, 7,365 and 15,495. */
class SlotChangesTest {
    private static final SlotRange ALL = new SlotRange(0, KeySlot.SLOTS - 1, 1, 1);

    @Test
    void aPipelineEndsBeforeAForeignSlot() throws Exception {
        LoneShard source = new LoneShard(0, false);
        source.apply(SlotEntries.detach(1, new SlotRange(8_192, KeySlot.SLOTS - 1, 1, 1)));

        List<Queued> commands =
                Stream.of("incr b", "incr a", "incr c").map(LoneShard::parse).toList();
        RespValue reply =
                source.apply(CommandEncoder.pipelineOnce(FeatureLevel.NEWEST, false, commands, LoneShard.LIMITS, 1, 1));

        assertThat(reply).as("the replies of the pipeline").isEqualTo(RespValue.array(RespValue.integer(1)));
        assertThat(source.engine.size()).isOne();
    }

    @Test
    void aLateDetachOfAClosedMigrationTakesNothing() throws Exception {
        LoneShard source = filled("old");
        source.apply(SlotEntries.close(ALL.epoch()));

        source.apply(SlotEntries.detach(1, ALL));

        assertThat(source.run("getdel a")).as("the key that stays").isEqualTo(RespValue.bulk("old"));
    }

    @Test
    void aBatchAfterARecoveryIsNoContinuationOfTheLostOne() throws Exception {
        LoneShard target = new LoneShard(1, false);
        target.receive(detached(1, "old"), 1);

        LoneShard recovered = detached(2, "new");
        while (!target.hasSlots()) {
            target.receive(recovered, 1);
        }

        assertThat(target.run("getdel b")).as("the key of the first part").isEqualTo(RespValue.bulk("new"));
    }

    @Test
    void slotsThatArriveTwiceAfterARecoveryKeepTheirLaterWrites() throws Exception {
        LoneShard lost = filled("old");
        lost.apply(SlotEntries.detach(1, new SlotRange(0, 8_191, 1, 1)));
        LoneShard target = new LoneShard(1, false);
        target.receive(lost, 1 << 20);
        target.run("set b later");

        target.receive(detached(2, "old"), 1 << 20);

        assertThat(target.run("getdel b")).isEqualTo(RespValue.bulk("later"));
        assertThat(target.run("getdel a")).isEqualTo(RespValue.bulk("old"));
    }

    private static LoneShard filled(String value) throws Exception {
        LoneShard source = new LoneShard(0, false);
        source.run("set a " + value);
        source.run("set b " + value);
        return source;
    }

    private static LoneShard detached(long term, String value) throws Exception {
        LoneShard source = filled(value);
        source.apply(SlotEntries.detach(term, ALL));
        return source;
    }
}
