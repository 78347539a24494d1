package io.raftkv.callback;

import io.netty.channel.EventLoop;
import io.raftkv.callback.LeaderWork.Outcome;
import io.raftkv.client.ClientRequest;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/** Starts what the public methods of the clients start, without their waiting. A simulation has only one real thread. */
public final class NonBlocking {
    private NonBlocking() {}

    public static CoordinatorClient coordinator(
            ClientConfig config,
            EventLoop loop,
            LongSupplier clock,
            RandomGenerator random,
            BiFunction<HostPort, RespClient.Options, CompletableFuture<RespClient>> dialer) {
        return CoordinatorClient.open(config, new Surroundings(loop, clock, random, dialer::apply));
    }

    public static CompletableFuture<ServiceClient> connect(CoordinatorClient coordinator, Executor listeners) {
        ServiceClient client = new ServiceClient(coordinator, listeners);
        return client.open().thenApply(opened -> client).whenComplete((opened, failure) -> {
            if (failure != null) {
                client.close();
            }
        });
    }

    public static Registration register(ServiceClient client, String address, Registration last) {
        Registration registration = new Registration(client.keeper(), 0, address, "");
        registration.startAfter(last);
        return registration;
    }

    /** Starts a run of the leader's work. {@code ended} gets false if it has failed. */
    public interface Runner {
        void start(BooleanSupplier isInterrupted, Consumer<Boolean> ended);
    }

    public static Election elect(
            ServiceClient client, String label, Election.Listener listener, Executor executor, Runner work) {
        Election election = client.newElection("e", label, listener, executor, adapt(work));
        election.start();
        return election;
    }

    /** Stands for a job whose period outlasts the simulation. */
    public static Election once(ServiceClient client, String name, Unfinished unfinished, Runner job) {
        PeriodicJob periodic = client.periodic(name, Duration.ofDays(36_000), unfinished, (run, ended) -> {
            if (run.isCurrent()) {
                adapt(job).start(run, ended);
            } else {
                ended.accept(Outcome.NOT_STARTED);
            }
        });
        Election election = client.newElection(name, "", (of, token) -> {}, Runnable::run, periodic);
        election.start();
        return election;
    }

    private static LeaderWork.Runner adapt(Runner work) {
        return (run, ended) ->
                work.start(run::isInterrupted, isGood -> ended.accept(isGood ? Outcome.RETURNED : Outcome.FAILED));
    }

    /** Returns the lock before it is held, so that closing it gives up the wait. {@code held} gets its token. */
    public static FencedLock lock(ServiceClient client, String name, int limit, boolean isTry, LongConsumer held) {
        FencedLock lock =
                new FencedLock(client.keeper(), client.claims(), new Claim.Role(false, name, "", limit), Runnable::run);
        lock.claim().held.thenAccept(tenure -> held.accept(tenure.token()));
        if (isTry) {
            stopWaiting(lock);
        }
        client.claims().start(lock.claim());
        return lock;
    }

    /** Does what the end of a time limit does. */
    public static void stopWaiting(FencedLock lock) {
        lock.claim().stopWaiting();
    }

    public static CompletableFuture<Void> refusal(FencedLock lock) {
        return lock.claim().refused;
    }

    public static LiveList<String> members(
            ServiceClient client, LiveList.Listener<String> listener, Executor executor) {
        return watch(client, ListKind.MEMBERS, listener, executor);
    }

    public static LiveList<Slot> slots(ServiceClient client, LiveList.Listener<Slot> listener, Executor executor) {
        return watch(client, ListKind.SLOTS, listener, executor);
    }

    public static LiveList<Holder> leaders(
            ServiceClient client, LiveList.Listener<Holder> listener, Executor executor) {
        return watch(client, ListKind.LEADERS, listener, executor);
    }

    private static <K extends Comparable<K>, T> LiveList<T> watch(
            ServiceClient client, ListKind<K, T> kind, LiveList.Listener<T> listener, Executor executor) {
        ListFollower<K, T> list = new ListFollower<>(client.keeper(), kind, listener, executor);
        list.start();
        return list;
    }

    public static List<Slot> slotsIn(RespValue reply) {
        return reply.asList().get(1).asList(Slot::of);
    }

    public static CompletableFuture<?> connect(
            RaftClient client, CoordinatorClient coordinator, ExecutorService thread) {
        return client.begin(coordinator, callBack -> new CallbackExecutor(callBack, thread));
    }

    public static CompletableFuture<?> join(RaftClient client, String address) {
        return client.link()
                .coordinator()
                .requests()
                .submit(ClientRequest.NO_DEADLINE, "MEMBER.JOIN", Long.toString(client.sessionId()), "0", address);
    }

    public static void close(RaftClient client) {
        RaftClientImp.Link link = client.link();
        link.session().close(1_000).thenRun(link.coordinator()::close);
    }
}
