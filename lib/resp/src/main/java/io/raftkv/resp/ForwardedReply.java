package io.raftkv.resp;

import io.raftkv.ledger.Account;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes the result of a command to {@link #send}, which makes another reply of it.
 *
 * <p>Threads: the loop of the connection.
 */
public abstract class ForwardedReply implements Reply {
    protected final Reply reply;

    protected ForwardedReply(Reply reply) {
        this.reply = reply;
    }

    @Override
    public abstract void send(RespValue value);

    @Override
    public void ok() {
        send(RespValue.ok());
    }

    @Override
    public void simple(String text) {
        send(RespValue.simple(text));
    }

    @Override
    public void error(String messageWithCode) {
        send(RespValue.error(messageWithCode));
    }

    @Override
    public void integer(long value) {
        send(RespValue.integer(value));
    }

    @Override
    public void bulk(byte @Nullable [] bytes) {
        send(bytes == null ? RespValue.nil() : RespValue.bulk(bytes));
    }

    @Override
    public void nil() {
        send(RespValue.nil());
    }

    @Override
    public void none() {
        reply.none();
    }

    @Override
    public void inOrder(Runnable task) {
        reply.inOrder(task);
    }

    @Override
    public boolean reserve(long bytes, Runnable retry, Consumer<RespValue> refuse) {
        return reply.reserve(bytes, retry, refuse);
    }

    @Override
    public boolean tryReserve(long bytes) {
        return reply.tryReserve(bytes);
    }

    @Override
    public boolean reserveNow(long bytes) {
        return reply.reserveNow(bytes);
    }

    @Override
    public void willBeCopied() {
        reply.willBeCopied();
    }

    @Override
    public void expect(long bytes) {
        reply.expect(bytes);
    }

    @Override
    public void atEnd(Runnable task) {
        reply.atEnd(task);
    }

    @Override
    public @Nullable String keepIn(Account lasting) {
        return reply.keepIn(lasting);
    }

    @Override
    public void continued() {
        reply.continued();
    }

    @Override
    public void willWait() {
        reply.willWait();
    }

    @Override
    public RespConnection connection() {
        return reply.connection();
    }
}
