package io.raftkv.examples.callback;

import io.raftkv.callback.Leadership;
import io.raftkv.callback.RaftCallBack;
import io.raftkv.callback.RaftClient;
import io.raftkv.callback.RaftClientImp;
import java.util.concurrent.CountDownLatch;

/** The smallest member of a service: {@code Worker index address}. docs/libraries/callback-api.md explains it. */
public final class Worker implements RaftCallBack {
    final RaftClient client = new RaftClient(this);
    private final CountDownLatch lost = new CountDownLatch(1);

    /** Runs until the session or the process ends. */
    public static void main(String[] args) throws InterruptedException {
        if (args.length == 2 && args[0].matches("\\d{1,4}")) {
            Worker worker = new Worker();
            worker.start(Integer.parseInt(args[0]), args[1]);
            worker.lost.await();
        } else {
            System.err.println("usage: Worker index address");
        }
        System.exit(1);
    }

    void start(int index, String address) {
        client.setSlot(index, address); // Connects, and joins the service.
        client.electLeader(1);
    }

    @Override
    public void onBecomeLeader(RaftClientImp leader) {
        System.out.println("I lead " + leader.getCurrentAlive());
    }

    @Override
    public void onSelectLeaderFailed(RaftClientImp loser) {
        Leadership now = loser.leadership();
        if (now.isVacant()) { // An earlier leader has used this epoch, and is gone.
            loser.electLeader(now.epoch() + 1);
        }
    }

    @Override
    public void onLeaderFailed(int epoch) {
        client.electLeader(epoch + 1);
    }

    @Override
    public void onMemberJoin(int idx, String address) {
        System.out.println(address + " has joined");
    }

    @Override
    public void onMemberLeave(String address) {
        System.out.println(address + " has left");
    }

    @Override
    public void onSessionLost(String why) {
        System.out.println("the session has ended: " + why);
        lost.countDown();
    }
}
