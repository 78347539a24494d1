package io.raftkv.raft.sim.careless;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.SmallStateMachine;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;

/** Counts its commands in an array that it also hands out. The result of a command is its position. */
final class CarelessMachine implements SmallStateMachine, ResultCodec {
    /** Runs inside a callback, and may throw anything. */
    interface Mischief {
        /** @param danger the probability of an exception */
        void inside(String callback, double danger);
    }

    private final Ledger ledger;
    private final Mischief mischief;
    private final Executor executor;
    private byte[] state = new byte[Long.BYTES];
    /** Whether a method has thrown something after which the state may be wrong. */
    private boolean isBroken;

    private boolean hasThrown;

    /** @param executor null for the loop */
    CarelessMachine(Ledger ledger, Mischief mischief, Executor executor) {
        this.ledger = ledger;
        this.mischief = mischief;
        this.executor = executor;
    }

    static Bytes bytes(long number) {
        return Bytes.utf8(Long.toString(number));
    }

    long count() {
        return ByteBuffer.wrap(state).getLong();
    }

    boolean mustStop() {
        return isBroken;
    }

    boolean mayStop() {
        return hasThrown;
    }

    @Override
    public Object apply(EntryInfo entry, Bytes command) {
        ledger.check(!isBroken, "a command is applied after an exception");
        ledger.check(!Thread.currentThread().isInterrupted(), "a command is applied with an interrupt flag");
        long position = count();
        ledger.applied(position, Long.parseLong(command.toUtf8()));
        change("apply", 0.001);
        ByteBuffer.wrap(state).putLong(position + 1);
        return position;
    }

    @Override
    public void restore(byte[] saved) {
        change("restore", 0.1);
        state = saved;
    }

    /** After an exception from such a method, the replica must stop. */
    private void change(String method, double danger) {
        isBroken = true;
        risk(method, danger);
        isBroken = false;
    }

    /** After an exception from such a method, the replica may stop. */
    private void risk(String method, double danger) {
        try {
            mischief.inside(method, danger);
        } catch (Throwable thrown) {
            hasThrown = true;
            throw thrown;
        }
    }

    @Override
    public byte[] save() {
        risk("save", 0.05);
        return state;
    }

    @Override
    public Executor executor() {
        return executor;
    }

    @Override
    public boolean canApply(Bytes command) {
        mischief.inside("canApply", 0.1);
        return true;
    }

    /** An exception while a session stores the result is one of {@link #apply}. So only the decoder throws. */
    @Override
    public Bytes encode(Object result) {
        return bytes((Long) result);
    }

    @Override
    public Object decode(Bytes bytes) {
        // A repeated command of a session decodes its result inside apply.
        risk("decode", 0.02);
        return Long.parseLong(bytes.toUtf8());
    }
}
