package io.raftkv.coordinator.sim;

import io.raftkv.callback.Election;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.Holder;
import io.raftkv.callback.LiveList;
import io.raftkv.callback.NonBlocking;
import io.raftkv.callback.Registration;
import io.raftkv.callback.ServiceClient;
import io.raftkv.callback.Slot;
import io.raftkv.callback.Slots;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/** Uses all recipes of a {@link ServiceClient} at random, with slow listeners. */
final class RecipeProgram extends Program {
    private final Copy<String> members = new Copy<>(member -> member);
    private final Copy<Slot> slots = new Copy<>(Slot::index);
    private final Copy<Holder> leaders = new Copy<>(Holder::name);
    private ServiceClient client;
    private Registration registration;
    private Election election;
    private FencedLock lock;
    private long lockToken;
    /** The token that the listener was told; 0 after the revocation. */
    private long toldToken;

    /** A live list, and what its listener makes of the calls. */
    private final class Copy<T> implements LiveList.Listener<T> {
        final Function<T, Object> key;
        final Map<Object, T> items = new TreeMap<>();
        LiveList<T> list;

        Copy(Function<T, Object> key) {
            this.key = key;
        }

        @Override
        public void onPut(T item) {
            machine.spendMs(5);
            expect("a change of nothing", item.equals(items.put(key.apply(item), item)), false);
        }

        @Override
        public void onRemove(T item) {
            expect("a removed item", item, Objects.requireNonNullElse(items.remove(key.apply(item)), "unknown"));
        }

        void check(String name, Collection<T> right) {
            expect("the list of " + name, list.get(), List.copyOf(right));
            expect("the listener's list of " + name, List.copyOf(items.values()), List.copyOf(right));
        }
    }

    RecipeProgram(ServiceSimulation run, String address) {
        super(run, address);
    }

    @Override
    void start() {
        NonBlocking.connect(newClient(), machine.newThread("results")).whenComplete((connected, failure) -> {
            client = connected;
            machine.within(100, failure == null ? this::begin : this::start);
        });
    }

    private void begin() {
        registration = NonBlocking.register(client, address, null);
        members.list = NonBlocking.members(client, members, machine.newThread("members"));
        slots.list = NonBlocking.slots(client, slots, machine.newThread("slots"));
        leaders.list = NonBlocking.leaders(client, leaders, machine.newThread("leaders"));
        client.watchState(state -> run.count("sessions " + state));
        election = NonBlocking.elect(client, address, new Leader(), machine.newThread("election"));
        act();
    }

    private final class Leader implements Election.Listener {
        @Override
        public void onElected(Election of, long token) {
            expect("the token before a win", toldToken, 0L);
            expect("the token of a reported win", of.token(), OptionalLong.of(token));
            toldToken = token;
            run.count("wins");
            machine.spendMs(world.chance(0.2) ? 3_000 : 1);
        }

        @Override
        public void onRevoked() {
            expect("a revocation without a win", toldToken == 0, false);
            toldToken = 0;
        }
    }

    private void act() {
        if (run.isEnding()) {
            unlock();
            return;
        }
        switch (world.random.nextInt(12)) {
            case 0 -> election.resign();
            case 1 -> {
                registration.close();
                registration = NonBlocking.register(client, address, registration);
            }
            case 2, 3 -> write(1, 10);
            case 4, 5 -> unlock();
            default -> lock();
        }
        machine.within(600, this::act);
    }

    private void lock() {
        if (lock == null) {
            lock = NonBlocking.lock(client, token -> {
                lockToken = token;
                run.count("locks");
            });
        }
    }

    private void unlock() {
        if (lock != null) {
            lock.close();
            lock = null;
        }
    }

    /** Writes slots. Whether that succeeds does not matter: the lists must equal the state either way. */
    void write(int count, int bytes) {
        machine.nettyLoop.execute(() -> {
            for (int i = 0; i < count && sessionId() != 0; i++) {
                Slots view = world.chance(0.5) ? client.slots().owned() : client.slots();
                view.setAsync(world.random.nextInt(8), run.count("writes") + "x".repeat(bytes));
            }
        });
    }

    /** Returns the token of the election if {@link Election#isLeader} is true, else 0. */
    long leadsWith() {
        return election == null || !election.isLeader() ? 0 : election.token().orElseThrow();
    }

    /** Returns the token of the lock if {@link FencedLock#isHeld} is true, else 0. */
    long locksWith() {
        return lock == null || !lock.isHeld() ? 0 : lockToken;
    }

    @Override
    long sessionId() {
        return client == null ? 0 : client.sessionId();
    }

    @Override
    void checkAtEnd(Set<String> addresses) {
        members.check("members", addresses);
        slots.check("slots", NonBlocking.slotsIn(run.state().lists().slots(SERVICE, Integer.MAX_VALUE)));
        leaders.check("leaders", run.summary().leaders());
        expect("the token of the listener", toldToken, leadsWith());
    }
}
