package io.raftkv.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.ledger.Account.Kind;
import io.raftkv.ledger.Claim.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LedgerTest {
    private final Ledger ledger = new Ledger(1_000);

    private static long fill(Account account) {
        while (account.tryTake(1)) {
            // The account decides.
        }
        return account.usedBytes();
    }

    @Test
    void eachAccountLeavesAsMuchAsItBorrows() {
        assertThat(fill(ledger.open("first", Kind.PASSING, 0))).isEqualTo(450);
        assertThat(fill(ledger.open("second", Kind.LASTING, 0))).isEqualTo(225);
        assertThat(ledger.freeBytes()).isEqualTo(225);
        assertThat(ledger.lastingFreeBytes()).isEqualTo(675);
    }

    @Test
    void aGuaranteeHoldsWhileThePoolIsOverdrawn() {
        Account small = ledger.open("small", Kind.PASSING, 10);
        ledger.open("data", Kind.LASTING, 0).add(950);

        assertThat(fill(small)).isEqualTo(10);
        assertThat(small.refusal(1)).contains("'small'", "'data'", "-Xmx");
    }

    @Test
    void aClaimStopsOtherWorkAndShrinksCachesUntilItIsGranted() {
        Account cache = ledger.open("cache", Kind.CACHE, 0);
        Account requests = ledger.open("requests", Kind.RESERVED, 0);
        Account other = ledger.open("other", Kind.PASSING, 0);
        cache.add(400);
        Claim claim = requests.claim(800, 0);

        assertThat(claim.poll(0)).isEqualTo(Outcome.WAITING);
        assertThat(other.tryTake(1)).isFalse();
        assertThat(cache.mustShrink()).isTrue();

        cache.release(cache.usedBytes() - cache.allowedBytes());
        assertThat(claim.poll(1)).isEqualTo(Outcome.GRANTED);
        assertThat(requests.usedBytes()).isEqualTo(800);
        assertThat(other.tryTake(1)).isTrue();
    }

    @Test
    void aClaimWaitsOnlyForMemoryThatCanBecomeFree() {
        Account requests = ledger.open("requests", Kind.RESERVED, 0);
        ledger.open("data", Kind.LASTING, 0).add(800);
        assertThat(requests.claim(200, 0).poll(0)).isEqualTo(Outcome.REFUSED);

        ledger.evictBy(() -> 800);
        Claim claim = requests.claim(200, 0);
        assertThat(claim.poll(0)).isEqualTo(Outcome.WAITING);
        assertThat(ledger.wantedBytes()).isEqualTo(200);

        assertThat(claim.poll(TimeUnit.MINUTES.toNanos(1))).isEqualTo(Outcome.REFUSED);
        assertThat(ledger.wantedBytes()).isZero();
    }

    @Test
    void workThatGrowsCanTakeTheWholePool() {
        Account requests = ledger.open("requests", Kind.RESERVED, 0);
        requests.add(600);

        assertThat(requests.claim(301, 600, 0).poll(0)).isEqualTo(Outcome.REFUSED);
        assertThat(requests.claim(300, 600, 0).poll(0)).isEqualTo(Outcome.GRANTED);
    }

    @Test
    void smallWorkPassesBesideALargeRequestUntilThePoolIsNearlyEmpty() {
        Account requests = ledger.open("requests", Kind.RESERVED, 0);
        requests.add(700);

        assertThat(requests.claim(50, 0).poll(0)).isEqualTo(Outcome.WAITING);
        while (requests.claim(5, 0).poll(0) == Outcome.GRANTED) {
            assertThat(ledger.freeBytes()).isGreaterThan(25);
        }
        assertThat(ledger.freeBytes()).isLessThan(35);
    }

    @Test
    void noSequenceOfReservationsExceedsTheCapacity() {
        for (int seed = 0; seed < 100; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Ledger own = new Ledger(100_000);
            List<Account> accounts = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                accounts.add(
                        own.open("a" + i, Kind.values()[random.nextInt(Kind.values().length)], random.nextInt(1_000)));
            }
            long free = own.freeBytes();
            for (int step = 0; step < 1_000; step++) {
                Account account = accounts.get(random.nextInt(accounts.size()));
                if (!account.tryTake(random.nextInt(1 << random.nextInt(1, 17)))) {
                    account.release(random.nextLong(account.usedBytes() + 1));
                }
                assertThat(own.usedBytes()).as("seed %d", seed).isLessThanOrEqualTo(own.capacity());
            }
            accounts.forEach(account -> account.release(account.usedBytes()));
            assertThat(own.freeBytes()).as("seed %d", seed).isEqualTo(free);
        }
    }
}
