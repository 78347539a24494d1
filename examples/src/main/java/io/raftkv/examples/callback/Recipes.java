package io.raftkv.examples.callback;

import io.raftkv.callback.FencedLock;
import io.raftkv.callback.LiveList;
import io.raftkv.callback.ServiceClient;
import io.raftkv.callback.Slot;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;

/**
 * The recipes of the manual. As a program, it is the service of the README. Start several, and end the one that assigns the jobs.
 *
 * <pre>examples/run Recipes 127.0.0.1:9000</pre>
 */
public final class Recipes {
    private Recipes() {}

    public static void main(String[] args) throws InterruptedException {
        if (args.length != 1) {
            System.err.println("usage: Recipes address");
            System.exit(2);
        }
        serve(args[0]);
    }

    private static void serve(String address) throws InterruptedException {
        try (ServiceClient service = ServiceClient.connect("billing")) {
            service.register(address); // Returns by itself after a lost session.
            LiveList<String> members = service.watchMembers();
            // Repeats on one instance at a time, and is interrupted if that loses its role.
            service.lead("scheduler", address, token -> assign(nextJob(), members.get()));
            serveRequests();
        }
    }

    private static String nextJob() throws InterruptedException {
        Thread.sleep(1_000); // This example has no queue, and makes one job per second.
        return "a job";
    }

    private static void assign(String job, List<String> members) {
        System.out.println("assigning " + job + " to one of " + members);
    }

    private static void serveRequests() throws InterruptedException {
        Thread.currentThread().join();
    }

    static void lead(ServiceClient service, String address, BlockingQueue<Runnable> jobs) {
        service.lead("scheduler", address, token -> jobs.take().run());
        service.every("report", Duration.ofHours(1), token -> System.out.println("the hourly report"));
    }

    static List<String> register(ServiceClient service, String address) {
        service.register(address);
        LiveList<String> members = service.watchMembers(member -> System.out.println(member + " is up"));
        return members.get(); // Does not block.
    }

    static void pay(ServiceClient service) throws InterruptedException {
        try (FencedLock lock = service.lock("invoice-7")) {
            lock.run(token -> service.slots().fencedBy(token).set(7, "paid"));
        }
    }

    static String useSlots(ServiceClient service, String address) {
        int workerId = service.slots().owned().takeFree(address).index();
        Slot limit = service.slots().set(100, "10");
        boolean isRaised =
                service.slots().compareAndSet(100, limit.version(), "20").isPresent();
        return "worker " + workerId + (isRaised ? " has raised the limit" : " was too late");
    }
}
