package io.raftkv.coordinator.sim;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.Leadership;
import io.raftkv.callback.NonBlocking;
import io.raftkv.callback.RaftCallBack;
import io.raftkv.callback.RaftClient;
import io.raftkv.callback.RaftClientImp;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Uses a {@link RaftClient} as the manual says, with slow callbacks. It knows only what the callbacks report. */
final class CallbackProgram extends Program {
    private Life life;

    CallbackProgram(ServiceSimulation run, String address) {
        super(run, address);
    }

    @Override
    void start() {
        life = new Life();
    }

    /** One client, until its session is lost. */
    private final class Life implements RaftCallBack {
        final RaftClient client = new RaftClient(this);
        /** Whether the last callback about an address was a join. */
        final Map<String, Boolean> members = new TreeMap<>();

        boolean isOpen;
        boolean leads;
        boolean isSuspended;

        Life() {
            NonBlocking.connect(client, newClient(), machine.newThread("callbacks"))
                    .thenCompose(opened -> {
                        isOpen = true;
                        claim(1);
                        return NonBlocking.join(client, address);
                    })
                    .whenComplete((joined, failure) -> {
                        if (failure != null) {
                            replace();
                        }
                    });
        }

        void replace() {
            leads = false;
            isOpen = false;
            machine.within(100, () -> {
                if (life == this) {
                    NonBlocking.close(client);
                    start();
                }
            });
        }

        void claim(int epoch) {
            try {
                client.electLeader(epoch);
            } catch (CoordinatorException e) {
                expect("the error of a claim", e.code(), CoordinatorException.SESSION_EXPIRED);
            }
        }

        @Override
        public void onBecomeLeader(RaftClientImp leader) {
            leads = true;
            run.count("wins by epoch");
            run.checkSafety();
        }

        @Override
        public void onSelectLeaderFailed(RaftClientImp loser) {
            Leadership now = loser.leadership();
            if (now.isVacant()) {
                claim(now.epoch() + 1);
            }
        }

        @Override
        public void onLeaderFailed(int epoch) {
            claim(epoch + 1);
        }

        @Override
        public void onMemberJoin(int idx, String member) {
            members.put(member, true);
        }

        @Override
        public void onMemberLeave(String member) {
            members.put(member, false);
        }

        @Override
        public void onSlotChanged(int idx, String info) {
            machine.spendMs(run.isEnding() ? 0 : 20);
        }

        @Override
        public void onConnectionSuspended() {
            isSuspended = true;
            run.count("warnings");
        }

        @Override
        public void onConnectionResumed() {
            isSuspended = false;
        }

        @Override
        public void onSessionLost(String why) {
            replace();
        }
    }

    /** Returns whether the callbacks let this program act as the leader. */
    boolean actsAsLeader() {
        return life != null && life.leads && !life.isSuspended;
    }

    @Override
    long sessionId() {
        return life == null || !life.isOpen ? 0 : life.client.sessionId();
    }

    @Override
    void checkAtEnd(Set<String> members) {
        life.members.remove(address); // Its own join is not reported.
        life.members.forEach((member, hasJoined) ->
                expect("whether the callbacks report " + member + " as a member", hasJoined, members.contains(member)));
    }
}
