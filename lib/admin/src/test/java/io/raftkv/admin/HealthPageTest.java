package io.raftkv.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.DefaultEventExecutorGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HealthPageTest {
    /** Returns the status and the text of the reply. */
    private static String get(HealthPage page, Map<String, List<String>> parameters) {
        StringBuilder sent = new StringBuilder();
        page.get(new PageRequest("/readyz", parameters, false, Sender.LOCAL), new PageReply() {
            @Override
            public void send(int status, String type, byte[] body) {
                sent.append(status).append(' ').append(new String(body, StandardCharsets.UTF_8));
            }

            @Override
            public EventStream stream() {
                throw new UnsupportedOperationException();
            }
        });
        return sent.toString();
    }

    @Test
    void isShortUnlessSomethingIsWrong() {
        HealthPage healthy = new HealthPage(health -> health.ok("shards"));
        assertThat(get(healthy, Map.of())).isEqualTo("200 ok\n");
        assertThat(get(healthy, Map.of("verbose", List.of("")))).isEqualTo("200 [+]shards ok\n");
    }

    @Test
    void listsProblemsFirst() {
        HealthPage page = new HealthPage(health -> {
            health.ok("coordinator");
            for (int shard = 0; shard < 102; shard++) {
                health.problem("shard " + shard, "no leader");
            }
        });
        assertThat(get(page, Map.of()))
                .startsWith("503 [-]shard 0: no leader\n[-]shard 1: no leader\n")
                .endsWith("[-]shard 99: no leader\n[-]2 more problems\n[+]coordinator ok\n");
    }

    @Test
    void findsLoopsThatAreStuck() throws InterruptedException {
        EventExecutorGroup loops = new DefaultEventExecutorGroup(2);
        CountDownLatch stuck = new CountDownLatch(1);
        CountDownLatch blocked = new CountDownLatch(1);
        Iterator<EventExecutor> both = loops.iterator();
        both.next().execute(() -> {
            blocked.countDown();
            awaitUninterruptibly(stuck);
        });
        blocked.await();
        EventExecutor free = both.next();
        LoopCheck check = new LoopCheck(loops);
        assertThat(text(check, 0)).isEqualTo("[+]event loops ok\n");
        free.submit(() -> {}).await(); // After the task of the check.
        assertThat(text(check, LoopCheck.MAX_SECONDS)).isEqualTo("[+]event loops ok\n");
        free.submit(() -> {}).await();
        assertThat(text(check, 2 * LoopCheck.MAX_SECONDS))
                .isEqualTo("[-]event loops: 1 of 2 have not run for 60 s; restart this process\n");
        stuck.countDown();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).await();
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static String text(LoopCheck check, long seconds) {
        Health health = new Health();
        check.check(health, TimeUnit.SECONDS.toNanos(seconds));
        return health.text();
    }
}
