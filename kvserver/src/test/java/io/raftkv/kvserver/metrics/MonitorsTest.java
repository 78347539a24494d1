package io.raftkv.kvserver.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.resp.RespConnection;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MonitorsTest {
    private final Ledger ledger = new Ledger(Ledger.LEAST_HEAP_BYTES);
    private final Account account = ledger.open("messages", Account.Kind.PASSING, 0);
    private final Monitors monitors = new Monitors(account);
    private final List<Runnable> tasks = new ArrayList<>();
    private final List<String> calls = new ArrayList<>();

    /** Returns a connection whose loop is busy. */
    private RespConnection connection() {
        return (RespConnection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {RespConnection.class}, (self, method, args) -> {
                    switch (method.getName()) {
                        case "runOnLoop" -> tasks.add((Runnable) args[0]);
                        case "hashCode" -> {
                            return 0;
                        }
                        case "toString" -> {
                            return "monitor";
                        }
                        default -> calls.add(method.getName());
                    }
                    return null;
                });
    }

    @Test
    void aMonitorIsDisconnectedIfItsLinesWouldFillTheHeap() {
        monitors.add(connection());
        ledger.open("data", Account.Kind.LASTING, 0).add(ledger.spareBytes() - (2 << 20));

        for (int i = 0; i < 10_000; i++) {
            monitors.calledByScript(0, new byte[][] {new byte[100]});
        }

        assertThat(monitors.isWatched()).isFalse();
        assertThat(account.usedBytes()).isBetween(512L << 10, 2L << 20);
        tasks.forEach(Runnable::run);
        assertThat(calls).containsExactly("close");
        assertThat(account.usedBytes()).isZero();
    }
}
