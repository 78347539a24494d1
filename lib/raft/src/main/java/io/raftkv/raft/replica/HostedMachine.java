package io.raftkv.raft.replica;

import io.raftkv.raft.DurableState;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A state machine with the parts that it names when its group is opened. Threads: those of each part. */
public record HostedMachine(
        StateMachine machine,
        @Nullable ResultCodec codec,
        @Nullable Executor executor,
        @Nullable DurableState durable) {
    /** Asks {@code machine} for its parts. An exception from it reaches the caller. */
    public static HostedMachine of(StateMachine machine) {
        return new HostedMachine(machine, machine.resultCodec(), machine.executor(), machine.durableState());
    }
}
