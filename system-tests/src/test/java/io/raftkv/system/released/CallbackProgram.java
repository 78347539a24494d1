package io.raftkv.system.released;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.RaftCallBack;
import io.raftkv.callback.RaftClient;
import io.raftkv.callback.RaftClientImp;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A service with the calls and the five callbacks of the first API. It compiles against each release. The argument is the XML
 * file that names the coordinators.
 */
final class CallbackProgram implements RaftCallBack {
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

    public static void main(String[] args) throws InterruptedException {
        ClientConfig config = ClientConfig.load(Path.of(args[0])).withSessionTimeoutMs(60_000);
        CallbackProgram first = new CallbackProgram();
        CallbackProgram second = new CallbackProgram();
        try (RaftClient follower = new RaftClient(second)) {
            follower.connect(config);
            try (RaftClient leader = new RaftClient(first)) {
                leader.connect(config);
                leader.join(0, "127.0.0.1:9000");
                leader.setSlot(0, "127.0.0.1:9000");
                second.print(1);
                leader.electLeader(1);
                first.print(1);
                follower.electLeader(1);
                second.print(1);
                System.out.println("> " + follower.getCurrentSlot() + " " + follower.getCurrentAlive());
            }
            second.print(2);
            follower.electLeader(2);
            second.print(1);
        }
    }

    private void print(int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            System.out.println("> " + events.poll(30, TimeUnit.SECONDS));
        }
    }

    @Override
    public void onBecomeLeader(RaftClientImp client) {
        events.add("leads");
    }

    @Override
    public void onSelectLeaderFailed(RaftClientImp client) {
        events.add("is not elected");
    }

    @Override
    public void onLeaderFailed(int epoch) {
        events.add("epoch " + epoch + " has ended");
    }

    @Override
    public void onMemberJoin(int idx, String address) {
        events.add(address + " has joined");
    }

    @Override
    public void onMemberLeave(String address) {
        events.add(address + " has left");
    }
}
