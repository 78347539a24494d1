package io.raftkv.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.raftkv.protocol.Migration;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotLayout;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.SlotSets;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The only shard gives its slots from 8000 on to a new one. */
class SlotWalkTest {
    private static final SlotOwners FIRST = SlotOwners.founding(1);
    private static final ShardMap BEFORE = new ShardMap(1, List.of(1), new TreeMap<>());
    private static final ShardMap DURING = map(FIRST, List.of(new Migration(2, 0, 1, 8000, false, false)));
    private static final ShardMap AFTER = map(FIRST.with(new SlotRange(8000, 16383, 1, 2)), List.of());

    private static ShardMap map(SlotOwners owners, List<Migration> migrations) {
        return new ShardMap(2, List.of(1, 1), new TreeMap<>(), new SlotLayout(owners, migrations, List.of()));
    }

    /** Returns the requests for a sequence of maps and replies. */
    private static List<String> walk(String done, List<ShardMap> maps, String... replies) throws IOException {
        Iterator<ShardMap> map = maps.iterator();
        List<String> requests = new ArrayList<>();
        SlotWalk.run(
                map::next,
                SlotSets.parse(done),
                step -> {
                    requests.add(step.shard() + ": " + SlotSets.text(step.slots()));
                    return SlotSets.parse(replies[requests.size() - 1]);
                },
                Duration.ofMinutes(1));
        return requests;
    }

    @Test
    void findsAShardThatWasCreatedMeanwhile() throws IOException {
        assertThat(walk("", List.of(BEFORE, AFTER), "0-7999,9000-16383", "8000-8999"))
                .containsExactly("0: 0-16383", "1: 8000-8999");
    }

    @Test
    void waitsForABatchOnItsWay() throws IOException {
        assertThat(walk("", List.of(DURING, DURING, DURING), "0-7999,9000-16383", "8000-8499", "", "", "", "8500-8999"))
                .containsExactly(
                        "0: 0-16383", "1: 8000-8999", "0: 8500-8999", "1: 8500-8999", "0: 8500-8999", "1: 8500-8999");
    }

    @Test
    void needsNoTargetThatHasNothingYet() throws IOException {
        assertThat(walk("", List.of(DURING), "0-16383")).containsExactly("0: 0-16383");
    }

    @Test
    void continuesBehindWhatIsDone() throws IOException {
        assertThat(walk("0-9999", List.of(AFTER), "10000-16383")).containsExactly("1: 10000-16383");
    }

    @Test
    void namesTheSlotsThatNobodyServes() {
        assertThatIOException()
                .isThrownBy(() ->
                        SlotWalk.run(() -> DURING, SlotSets.parse("0-16000"), step -> new BitSet(), Duration.ZERO))
                .withMessageStartingWith("no shard has served the hash slots 16001-16383");
    }
}
