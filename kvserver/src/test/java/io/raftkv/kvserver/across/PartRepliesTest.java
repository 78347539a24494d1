package io.raftkv.kvserver.across;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PartRepliesTest {
    private final Ledger ledger = new Ledger(32 << 20);
    private final Account results = ledger.open("results", Account.Kind.PASSING, 0);
    private final RespValue fifth = RespValue.bulk(new byte[(int) ledger.lastingFreeBytes() / 5]);

    private PartReplies with(RespValue reply) {
        PartReplies replies = new PartReplies(results, 0);
        replies.add(0, reply);
        return replies;
    }

    @Test
    void theRepliesOfAllShardsCountTogether() {
        PartReplies replies = with(fifth);
        assertThat(replies.refusal()).isNull();

        replies.add(1, fifth);
        assertThat(replies.refusal().errorMessage()).startsWith("OOM ");
    }

    @Test
    void otherTransactionsLeaveRoomOnlyForSmallReplies() {
        List<PartReplies> all = Stream.generate(() -> with(fifth)).limit(4).toList();
        assertThat(all.get(3).refusal()).isNotNull();
        assertThat(with(RespValue.ok()).refusal()).isNull();

        all.forEach(PartReplies::release);
        assertThat(results.usedBytes()).isZero();
    }
}
