package io.raftkv.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.Election;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.Holder;
import io.raftkv.callback.Instance;
import io.raftkv.callback.LiveList;
import io.raftkv.callback.Registration;
import io.raftkv.callback.ServiceClient;
import io.raftkv.callback.ServiceSummary;
import io.raftkv.callback.SessionState;
import io.raftkv.callback.Slot;
import io.raftkv.callback.Slots;
import io.raftkv.net.SocketIo;
import io.raftkv.protocol.Fence;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses {@link ServiceClient} as programs do, also careless ones. The simulation has the faults of the network. */
class RecipesTest extends WithServiceClients {
    private static <T> LiveList.Listener<T> into(List<String> log, Function<T, Object> text) {
        return new LiveList.Listener<>() {
            @Override
            public void onPut(T item) {
                log.add("+" + text.apply(item));
            }

            @Override
            public void onRemove(T item) {
                log.add("-" + text.apply(item));
            }
        };
    }

    @Test
    void candidatesLeadInTheirOrderWithRisingTokens() throws Exception {
        List<String> seen = new CopyOnWriteArrayList<>();
        ServiceClient observer = connect();
        observer.watchLeaders(into(seen, Holder::label));
        Election a = connect().elect("jobs", "a");
        Election b = connect().elect("jobs", "b");
        Election c = connect().elect("jobs", "c");
        assertThat(List.of(a.isLeader(), b.isLeader(), c.isLeader())).containsExactly(true, false, false);
        long first = a.token().orElseThrow();

        a.resign();
        assertThat(a.token()).isEmpty();
        assertThat(b.awaitLeadership(LONG)).isTrue();
        assertThat(b.token().orElseThrow()).isGreaterThan(first);
        assertThat(observer.leader("jobs")).map(Holder::label).contains("b");
        b.close();
        assertThat(b.awaitLeadership(LONG)).isFalse();
        assertThat(c.awaitLeadership(LONG)).isTrue();
        c.close();
        assertThat(a.awaitLeadership(LONG)).isTrue();
        a.close();

        await().untilAsserted(() -> assertThat(seen).containsExactly("+a", "+b", "+c", "+a", "-a"));
        assertThat(observer.leader("jobs")).isEmpty();
    }

    @Test
    void aClaimByEpochOustsNoLeaderOfAnElection() {
        Election election = connect().elect("jobs", "a");
        ServiceClient other = connect();
        LiveList<Holder> leaders = other.watchLeaders(leader -> {});
        other.register("b");
        other.coordinator().call("ELECT", Long.toString(other.sessionId()), "9").join();

        await().untilAsserted(() ->
                assertThat(leaders.get()).extracting(Holder::label).containsExactly("b", "a"));
        assertThat(leaders.get().get(0)).isEqualTo(new Holder("", "b", 9, other.sessionId()));
        assertThat(connect().watchLeaders(leader -> {}).get()).isEqualTo(leaders.get());
        assertThat(election.isLeader()).isTrue();
    }

    @Test
    void theSuccessorWaitsUntilTheLeaderHasStopped() throws Exception {
        CompletableFuture<Void> elected = new CompletableFuture<>();
        CompletableFuture<Void> revoked = new CompletableFuture<>();
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        ServiceClient client = connect();
        Election first = client.elect("jobs", "a", new Election.Listener() {
            @Override
            public void onElected(Election election, long token) {
                elected.complete(null);
            }

            @Override
            public void onRevoked() {
                revoked.complete(null);
                stopped.join();
            }
        });
        Election second = connect().elect("jobs", "b");
        elected.join();

        threads.execute(first::close);
        revoked.join();
        assertThat(first.isLeader()).isFalse();
        client.slots().set(0, "a later request");
        assertThat(client.leader("jobs")).map(Holder::label).contains("a");
        stopped.complete(null);
        assertThat(second.awaitLeadership(LONG)).isTrue();
    }

    @Test
    void listenersMayHangThrowAndClose() throws Exception {
        ServiceClient client = connect();
        CompletableFuture<Void> end = new CompletableFuture<>();
        client.slots().set(0, "x");
        client.watchSlots(slot -> end.join());
        AtomicInteger wins = new AtomicInteger();
        client.elect("jobs", "a", (election, token) -> {
            if (wins.incrementAndGet() == 3) {
                client.close();
                end.complete(null);
            }
            election.resign();
            Thread.currentThread().interrupt();
            throw new AssertionError("thrown on purpose");
        });

        end.join();
        assertThat(connect().elect("jobs", "b").awaitLeadership(LONG)).isTrue();
        await().until(() -> client.sessionId() == 0);
        assertFails(CoordinatorException.CLOSED, () -> client.elect("jobs", "a"));
        assertFails(CoordinatorException.CLOSED, client::watchMembers);
        assertThat(wins).hasValue(3);
    }

    @Test
    void aLockHasOneHolderAmongClientsAndThreads() throws Exception {
        List<ServiceClient> two = List.of(connect(), connect());
        List<Long> tokens = new ArrayList<>();
        List<Callable<Void>> tasks = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            ServiceClient client = two.get(i % 2);
            tasks.add(() -> {
                try (FencedLock lock = client.lock("counter")) {
                    int count = client.slots()
                            .get(0)
                            .map(slot -> Integer.parseInt(slot.text()))
                            .orElse(0);
                    client.slots().fencedBy(lock.token()).set(0, Integer.toString(count + 1));
                    tokens.add(lock.token());
                }
                return null;
            });
        }
        for (var result : threads.invokeAll(tasks)) {
            result.get();
        }

        assertThat(two.get(0).slots().get(0)).map(Slot::text).contains("40");
        assertThat(tokens).hasSize(40).isSorted().doesNotHaveDuplicates();
        assertFails(
                CoordinatorException.FENCED,
                () -> two.get(0).slots().fencedBy(tokens.get(39)).clear(0));
    }

    @Test
    void aCallerThatGivesUpLeavesTheQueue() throws Exception {
        ServiceClient holder = connect();
        holder.register("10.0.0.1:1");
        ServiceClient other = connect();
        FencedLock lock = holder.tryLock("l", Duration.ZERO).orElseThrow();
        assertThat(other.coordinator().locks(service))
                .containsExactly(new Holder("l", "10.0.0.1:1", lock.token(), holder.sessionId()));
        assertThat(other.tryLock("l", Duration.ZERO)).isEmpty();
        assertThat(holder.tryLock("l", Duration.ofMillis(20))).isEmpty();
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> other.lock("l")).isInstanceOf(InterruptedException.class);
        other.slots().set(0, "a later request");
        await().until(() -> waiting(other) == 0);

        var waiter = threads.submit(() -> other.lock("l"));
        await().until(() -> waiting(holder) == 1);
        other.close();
        assertThatThrownBy(waiter::get).hasMessageContaining("CLOSED");
        lock.close();
        assertThat(lock.isHeld()).isFalse();
        assertThat(holder.coordinator().locks(service)).isEmpty();
    }

    @Test
    void aLostSessionEndsLocksAndOwnedSlotsAndTheRestReturns() throws Exception {
        ServiceClient client = connect();
        List<SessionState> states = new CopyOnWriteArrayList<>();
        List<String> seen = new CopyOnWriteArrayList<>();
        client.watchState(states::add);
        connect().watchMembers(into(seen, address -> address));
        client.register("a:1");
        LiveList<Slot> slots = client.watchSlots(slot -> {});
        client.slots().set(0, "stays");
        assertThat(client.slots().owned().takeFree("ends").index()).isEqualTo(1);
        FencedLock lock = client.lock("l");
        Election election = client.elect("jobs", "a");
        long token = election.token().orElseThrow();
        await().until(() -> !states.isEmpty());

        loseSession(client);

        assertThat(election.awaitLeadership(LONG)).isTrue();
        assertThat(election.token().orElseThrow()).isGreaterThan(token);
        assertThat(lock.isHeld()).isFalse();
        assertThat(client.coordinator().locks(service)).isEmpty();
        await().untilAsserted(() -> {
            assertThat(seen).containsExactly("+a:1", "-a:1", "+a:1");
            assertThat(slots.get()).extracting(Slot::text).containsExactly("stays");
            assertThat(states).containsExactly(SessionState.ACTIVE, SessionState.LOST, SessionState.ACTIVE);
        });
    }

    @Test
    void holdersLearnOfALossAndAnOldViewNeverTakesItsSlotBack() throws Exception {
        ServiceClient client = connect();
        FencedLock lock = client.lock("lost");
        FencedLock closed = client.lock("closed");
        Slots owned = client.slots().owned();
        final int id = owned.takeFree("a").index();
        CompletableFuture<Void> told = new CompletableFuture<>();
        CompletableFuture<Void> end = new CompletableFuture<>();
        lock.onLost(end::join);
        lock.onLost(() -> told.complete(null));
        CompletableFuture<Void> all = CompletableFuture.allOf(told, lock.lost(), owned.lost());
        closed.close();
        assertThat(closed.lost()).failsWithin(LONG);
        assertThat(all).isNotDone();

        loseSession(client);
        assertThat(all).succeedsWithin(LONG);
        end.complete(null);
        ServiceClient next = connect();
        assertThat(next.slots().owned().takeFree("b").index()).isEqualTo(id);
        assertFails(CoordinatorException.SESSION_EXPIRED, () -> owned.set(id, "a"));
        assertFails(CoordinatorException.SESSION_EXPIRED, () -> owned.forced().clear(id));
        assertThat(next.slots().get(id)).map(Slot::owner).contains(next.sessionId());
    }

    @Test
    void aViewClearsNothingAfterALossThatItsClientHasNotNoticed() {
        ServiceClient client = connect(config().withSessionTimeoutMs(60_000));
        Slots owned = client.slots().owned();
        owned.set(0, "a");
        ServiceClient next = connect();
        next.coordinator()
                .call("SESSION.CLOSE", Long.toString(client.sessionId()))
                .join();
        next.slots().owned().set(0, "b");

        assertFails(CoordinatorException.SESSION_EXPIRED, () -> owned.clear(0));
    }

    /** The client stands still after it has sent its request, until its lease has lapsed. */
    @Test
    void aFreeLockIsNotReportedAsTakenAfterAPause() throws Exception {
        EventLoopGroup loops = SocketIo.newLoops(1, Executors.defaultThreadFactory());
        try (ServiceClient client = ServiceClient.connect(config().withSessionTimeoutMs(2_000), loops, threads)) {
            CompletableFuture<Void> paused = new CompletableFuture<>();
            CompletableFuture<Void> resumed = new CompletableFuture<>();
            loops.execute(() -> {
                paused.complete(null);
                resumed.join();
            });
            paused.get();
            Future<Optional<FencedLock>> taken = threads.submit(() -> client.tryLock("free", Duration.ZERO));
            await().until(() -> client.state() != SessionState.ACTIVE);
            resumed.complete(null);

            assertThat(taken.get()).isPresent();
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }

    @Test
    void aClientListsTheMembersOfAnotherServiceWithTheirData() {
        ServiceClient provider = connect();
        Registration registration = provider.register("a", "{\"zone\": 1}");
        connect().register("b");
        ServiceClient consumer = connect(config().withService(service + "-consumer"));
        List<String> seen = new CopyOnWriteArrayList<>();
        LiveList<Instance> list = consumer.watchInstances(service, into(seen, Instance::data));
        assertThat(list.get()).containsExactly(new Instance("a", "{\"zone\": 1}"), new Instance("b", ""));

        registration.update("two");
        await().untilAsserted(() -> assertThat(seen).containsExactly("+{\"zone\": 1}", "+", "+two"));
        assertThatThrownBy(() -> registration.update("x".repeat(4_097))).isInstanceOf(IllegalArgumentException.class);
        loseSession(provider);
        await().untilAsserted(() -> assertThat(seen).endsWith("-two", "+two"));
        assertThat(provider.watchInstances(service, instance -> {}).get()).isEqualTo(list.get());

        consumer.close();
        assertThat(provider.coordinator().services())
                .filteredOn(summary -> summary.name().equals(service))
                .extracting(ServiceSummary::sessions)
                .containsExactly(2);
    }

    @Test
    void closeWakesAWaiterAlsoIfTheConnectionWasClosedFirst() throws Exception {
        ServiceClient holder = connect();
        holder.lock("l");
        ServiceClient other = connect();
        var waiter = threads.submit(() -> other.lock("l"));
        await().until(() -> waiting(holder) == 1);
        other.coordinator().close();
        other.close();
        assertThatThrownBy(waiter::get).hasMessageContaining("CLOSED");
    }

    @Test
    void aClientHasOneRegistrationAtATime() {
        ServiceClient client = connect();
        LiveList<String> members = client.watchMembers();
        Registration first = client.register("a:1");
        assertThatThrownBy(() -> client.register("a:2")).hasMessageContaining("registered as a:1");
        first.close();
        assertThat(client.coordinator().alive(service)).isEmpty();
        client.register("a:2");
        first.close();
        assertThat(client.coordinator().alive(service)).containsExactly("a:2");
        await().untilAsserted(() -> assertThat(members.get()).containsExactly("a:2"));
    }

    @Test
    void slotsHaveVersionsAndConditions() {
        Slots slots = connect().slots();
        Slot first = slots.compareAndSet(2, Slots.EMPTY, "a").orElseThrow();
        assertThat(slots.compareAndSet(2, Slots.EMPTY, "b")).isEmpty();
        Slot second = slots.compareAndSet(2, first.version(), "a").orElseThrow();
        assertThat(second.version()).isGreaterThan(first.version());
        assertThat(slots.compareAndClear(2, first.version())).isFalse();
        assertThat(slots.getAsync(2).join()).contains(second);
        assertThat(slots.compareAndClear(2, second.version())).isTrue();
        assertThat(slots.get(2)).isEmpty();
        assertThat(slots.setAsync(2, "").join().version()).isGreaterThan(second.version());
        assertThat(Stream.of("x", "y", "z").map(text -> slots.takeFree(text).index()))
                .containsExactly(0, 1, 3);
        assertThatThrownBy(() -> slots.get(-1)).isInstanceOf(IllegalArgumentException.class);

        connect().coordinator().setSlot(service, 0, "fenced", new Fence(1, 1));
        assertFails(CoordinatorException.FENCED, () -> slots.clear(0));
        slots.forced().clear(0);
        assertThat(slots.list()).extracting(Slot::index).containsExactly(1, 2, 3);
    }

    @Test
    void aListThatBeginsDuringWritesHasNoGap() {
        Slots slots = connect().slots();
        ServiceClient watcher = connect();
        List<List<Long>> seen = new ArrayList<>();
        List<CompletableFuture<Slot>> writes = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            writes.add(slots.setAsync(0, "text " + i));
            if (i % 50 == 0) {
                List<Long> versions = Collections.synchronizedList(new ArrayList<>());
                seen.add(versions);
                watcher.watchSlots(slot -> versions.add(slot.version()));
            }
        }
        List<Long> all =
                writes.stream().map(write -> write.join().version()).sorted().toList();

        for (List<Long> versions : seen) {
            await().until(() -> versions.contains(all.get(499)));
            assertThat(versions).isEqualTo(all.subList(all.indexOf(versions.get(0)), 500));
        }
    }

    @Test
    void aSlowListenerGetsTheLastChangeOfEachSlotAndKeepsItsSession() {
        ServiceClient client = connect();
        long session = client.sessionId();
        CompletableFuture<Void> written = new CompletableFuture<>();
        List<Slot> seen = new CopyOnWriteArrayList<>();
        LiveList<Slot> list = client.watchSlots(slot -> {
            written.join();
            seen.add(slot);
        });
        IntStream.range(0, 200)
                .mapToObj(i -> client.slots().setAsync(i % 2, "x".repeat(60_000) + i))
                .toList()
                .forEach(CompletableFuture::join);
        List<Slot> last = client.slots().list();
        await().until(() -> list.get().equals(last));
        written.complete(null);

        await().until(() -> seen.containsAll(last));
        assertThat(seen).hasSizeLessThan(100).extracting(Slot::version).isSorted();
        assertThat(client.sessionId()).isEqualTo(session);
    }

    @Test
    void anOperatorRemovesAServiceThatNobodyUses() {
        ServiceClient client = connect();
        long version = client.slots().set(0, "a").version();
        CoordinatorClient operator = cluster.client();
        clients.add(operator);
        assertThat(operator.services()).contains(new ServiceSummary(service, 1, 0, 1, 0, 0, List.of()));
        assertFails(CoordinatorException.REFUSED, () -> operator.removeService(service));
        assertFails(CoordinatorException.REFUSED, () -> operator.removeService("kv"));

        client.close();
        operator.removeService(service);
        assertThat(operator.services()).extracting(ServiceSummary::name).doesNotContain(service);
        assertFails("ERR", () -> operator.removeService(service));
        assertThat(operator.slotsOf(service).set(0, "b").version()).isGreaterThan(version);
    }

    @Test
    @Tag("full")
    void oneClientOwnsMoreSlotsThanTheHistoryKeepsAndManyLocks() throws Exception {
        ServiceClient owner = connect();
        LiveList<Slot> list = connect().watchSlots(slot -> {});
        Slots owned = owner.slots().owned();
        for (int first = 0; first < 8_192; first += 4_096) {
            IntStream.range(first, first + 4_096)
                    .mapToObj(index -> owned.setAsync(index, "x"))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        for (int i = 0; i < 300; i++) {
            assertThat(owner.lock("lock " + i).isHeld()).isTrue();
        }
        await().until(() -> list.get().size() == 8_192);

        owner.close();
        await().until(() -> list.get().isEmpty());
        assertThat(connect().coordinator().locks(service)).isEmpty();
    }
}
