package io.raftkv.coordinator.sim;

import io.raftkv.callback.Election;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.Holder;
import io.raftkv.callback.LiveList;
import io.raftkv.callback.NonBlocking;
import io.raftkv.callback.Registration;
import io.raftkv.callback.ServiceClient;
import io.raftkv.callback.SessionState;
import io.raftkv.callback.Slot;
import io.raftkv.callback.Slots;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/** Uses all recipes of a {@link ServiceClient} at random, with slow listeners. */
final class RecipeProgram extends Program {
    static final int PERMITS = 2;

    private final Copy<String> members = new Copy<>(member -> member);
    private final Copy<Slot> slots = new Copy<>(Slot::index);
    private final Copy<Holder> leaders = new Copy<>(Holder::name);
    private ServiceClient client;
    private Registration registration;
    private Election election;
    private FencedLock lock;
    private long lockToken;
    private FencedLock permit;
    /** Whether that is the lock of the semaphore's name, which allows no other holder. */
    private boolean isPermitExclusive;
    /** Null unless the leader's work runs. */
    private BooleanSupplier isWorkInterrupted;

    /** Whether the process has stood still during this run, so that it could not react to an interrupt in time. */
    private boolean wasPausedAtWork;

    private long sessionOfWork;
    private int clusterOfWork;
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
        election = NonBlocking.elect(client, address, new Leader(), machine.newThread("election"), this::startWork);
        act();
        run.jobs.serve(this, client);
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

    private void startWork(BooleanSupplier isInterrupted, Consumer<Boolean> ended) {
        expect("a second run of the work", isWorkInterrupted != null, false);
        isWorkInterrupted = isInterrupted;
        wasPausedAtWork = false;
        sessionOfWork = sessionId();
        clusterOfWork = cluster;
        run.count("runs of work");
        work(world.random.nextInt(100), ended);
    }

    /** Looks at the interrupt after each step. While the session is certain, the work may need seconds to stop. */
    private void work(int steps, Consumer<Boolean> ended) {
        machine.within(100, () -> {
            boolean isStopping = isWorkInterrupted.getAsBoolean();
            boolean hasTime = client.state() == SessionState.ACTIVE && sessionId() == sessionOfWork;
            if (steps > 0 && (!isStopping || hasTime && world.chance(0.9))) {
                work(steps - 1, ended);
            } else {
                run.count(isStopping ? "interrupted runs" : "complete runs");
                isWorkInterrupted = null;
                ended.accept(run.isEnding() || world.chance(0.9));
            }
        });
    }

    /** Returns whether the leader's work runs, and could have stopped. A cluster that has replaced a lost one knows no earlier leader. */
    boolean works() {
        wasPausedAtWork |= !machine.isAwake();
        return isWorkInterrupted != null && !wasPausedAtWork && cluster == clusterOfWork;
    }

    /** Returns how many permits of the semaphore this program is certain to have. */
    int permits() {
        return permit == null || !permit.isHeld() ? 0 : isPermitExclusive ? PERMITS : 1;
    }

    private void takeOrReturnPermit() {
        if (permit != null) {
            permit.close();
            permit = null;
        } else if (!run.isEnding()) {
            isPermitExclusive = world.chance(0.2);
            permit = claim("s", isPermitExclusive ? 1 : PERMITS, token -> run.count("permits"));
        }
    }

    private void act() {
        if (run.isEnding()) {
            unlock();
            takeOrReturnPermit();
            return;
        }
        switch (world.random.nextInt(15)) {
            case 0 -> election.resign();
            case 1 -> {
                registration.close();
                registration = NonBlocking.register(client, address, registration);
            }
            case 2, 3 -> write(1, 10);
            case 4, 5 -> unlock();
            case 6, 7, 8 -> takeOrReturnPermit();
            default -> lock();
        }
        machine.within(600, this::act);
    }

    private void lock() {
        if (lock == null) {
            lock = claim("l", 1, token -> {
                lockToken = token;
                run.count("locks");
            });
        }
    }

    /** Waits for a lock without a limit, for a while, or not at all. The caller of a try may give up before its reply. */
    private FencedLock claim(String name, int limit, LongConsumer held) {
        boolean isTry = world.chance(0.4);
        FencedLock wanted = NonBlocking.lock(client, name, limit, isTry, held);
        NonBlocking.refusal(wanted).thenRun(() -> {
            run.count("refused tries");
            wanted.close();
        });
        if (world.chance(0.3)) {
            machine.within(isTry ? 3 : 500, isTry ? wanted::close : () -> NonBlocking.stopWaiting(wanted));
        }
        return wanted;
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
