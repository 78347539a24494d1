package io.raftkv.examples.callback;

import io.raftkv.callback.Election;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.LiveList;
import io.raftkv.callback.ServiceClient;
import io.raftkv.callback.Slot;
import java.util.Iterator;
import java.util.List;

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
            Election election = service.elect("scheduler", address);
            while (election.awaitLeadership()) {
                assignJobs(members.get()); // On one instance at a time.
            }
        }
    }

    private static void assignJobs(List<String> members) throws InterruptedException {
        System.out.println("assigning jobs to " + members);
        Thread.sleep(1_000); // The work.
    }

    static void lead(ServiceClient service, String address, Iterator<Runnable> jobs) throws InterruptedException {
        try (Election election = service.elect("scheduler", address)) {
            while (election.awaitLeadership() && jobs.hasNext()) {
                jobs.next().run();
            }
        }
    }

    static List<String> register(ServiceClient service, String address) {
        service.register(address);
        LiveList<String> members = service.watchMembers(member -> System.out.println(member + " is up"));
        return members.get(); // Does not block.
    }

    static void pay(ServiceClient service) throws InterruptedException {
        try (FencedLock lock = service.lock("invoice-7")) {
            service.slots().fencedBy(lock.token()).set(7, "paid");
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
