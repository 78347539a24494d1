package io.raftkv.examples.callback;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.Leadership;
import io.raftkv.callback.RaftCallBack;
import io.raftkv.callback.RaftClient;
import io.raftkv.callback.RaftClientImp;
import io.raftkv.config.ConfigException;
import java.io.PrintStream;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * One instance of a service of which one leads at a time: {@code LeaderService coordinators index address}, for example
 * {@code LeaderService 127.0.0.1:50000,127.0.0.1:50001 0 127.0.0.1:9000}. The leader writes its address into slot 0,
 * where clients of the service would look for it. Every callback prints a line. Start several instances, and stop one
 * with CTRL+C.
 */
public final class LeaderService implements RaftCallBack, AutoCloseable {
    private static final int LEADER_SLOT = 0;

    private final int index;
    private final String address;
    private final PrintStream out;
    private final RaftClient client = new RaftClient(this);
    private final CountDownLatch ended = new CountDownLatch(1);

    LeaderService(int index, String address, PrintStream out) {
        this.index = index;
        this.address = address;
        this.out = out;
    }

    /**
     * Runs until the session or the process ends. Exit code 1: the session has ended. Exit code 2: the arguments are
     * wrong.
     */
    public static void main(String[] args) {
        System.exit(run(args, System.out, System.err));
    }

    static int run(String[] args, PrintStream out, PrintStream err) {
        try {
            if (args.length != 3) {
                throw new IllegalArgumentException("3 arguments are needed");
            }
            ClientConfig config = ClientConfig.of(args[0]).withService("leader-example");
            try (LeaderService service = new LeaderService(Integer.parseInt(args[1]), args[2], out)) {
                // Otherwise the other instances would notice the end only after the session time-out.
                Runtime.getRuntime().addShutdownHook(new Thread(service::close));
                service.start(config);
                service.ended.await();
            }
        } catch (IllegalArgumentException | ConfigException e) {
            err.println("usage: LeaderService coordinators index address; " + e.getMessage());
            return 2;
        } catch (CoordinatorException e) {
            err.println(e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            err.println("interrupted");
        }
        return 1;
    }

    /** Joins the service and claims its leadership. */
    void start(ClientConfig config) {
        client.connect(config);
        client.join(index, address);
        client.electLeader(1);
    }

    /** Leaves the service at once. */
    @Override
    public void close() {
        client.close();
    }

    @Override
    public void onBecomeLeader(RaftClientImp raftClient) {
        // The method with the epoch takes the place of this one.
    }

    @Override
    public void onBecomeLeader(RaftClientImp raftClient, int epoch) {
        out.println("onBecomeLeader: I lead in epoch " + epoch);
        try {
            // The epoch protects the slot: if this process was paused after its election, another leader may have
            // written there.
            raftClient.setSlot(LEADER_SLOT, address, epoch);
        } catch (CoordinatorException e) {
            out.println("the slot was not set: " + e.getMessage());
        }
    }

    @Override
    public void onSelectLeaderFailed(RaftClientImp raftClient) {
        Leadership now = raftClient.leadership();
        out.println("onSelectLeaderFailed: the service has epoch " + now.epoch());
        if (now.isVacant()) {
            client.electLeader(now.epoch() + 1);
        }
    }

    @Override
    public void onLeaderFailed(int epoch) {
        out.println("onLeaderFailed: the leader of epoch " + epoch + " left");
        client.electLeader(epoch + 1);
    }

    @Override
    public void onMemberJoin(int idx, String memberAddress) {
        out.println("onMemberJoin: " + memberAddress + " with index " + idx);
    }

    @Override
    public void onMemberLeave(String memberAddress) {
        out.println("onMemberLeave: " + memberAddress);
    }

    @Override
    public void onSlotChanged(int idx, @Nullable String info) {
        out.println("onSlotChanged: slot " + idx + " is " + info);
    }

    @Override
    public void onDeposed(int epoch) {
        out.println("onDeposed: I no longer lead in epoch " + epoch);
    }

    @Override
    public void onConnectionSuspended() {
        out.println("onConnectionSuspended: the session is in danger; a leader should pause");
    }

    @Override
    public void onConnectionResumed() {
        out.println("onConnectionResumed");
    }

    @Override
    public void onSessionLost(String why) {
        out.println("onSessionLost: " + why);
        ended.countDown();
    }
}
