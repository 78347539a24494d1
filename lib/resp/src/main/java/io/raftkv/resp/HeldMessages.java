package io.raftkv.resp;

import io.raftkv.ledger.Account;
import java.util.ArrayList;
import java.util.List;

/**
 * Messages that wait together at one place among the replies of a connection. A {@link SharedMessage} costs only a reference here.
 *
 * <p>Threads: the connection's loop.
 */
final class HeldMessages {
    /** {@link ReplyMemory#countDue} doubles it, which covers the spare room of the list. */
    private static final int REFERENCE_BYTES = 4;

    private final ServerConnection connection;
    /** Each is a {@link SharedMessage} or a {@link RespValue.Push}. */
    private final List<Object> messages = new ArrayList<>(1);

    private long bytes;

    HeldMessages(ServerConnection connection) {
        this.connection = connection;
    }

    /** Returns about the size of the messages in the output. */
    long bytes() {
        return bytes;
    }

    /** Returns the heap that the message takes for this connection alone. The rest counts in {@code account}. */
    long add(SharedMessage message, Account account) {
        message.hold(account);
        messages.add(message);
        bytes += message.size(false);
        return REFERENCE_BYTES;
    }

    /** Returns the heap that the message takes. */
    long add(RespValue.Push message) {
        long heapBytes = message.heapBytes();
        messages.add(message);
        bytes += heapBytes;
        return REFERENCE_BYTES + heapBytes;
    }

    void write() {
        for (int i = 0; i < messages.size(); i++) {
            if (messages.get(i) instanceof SharedMessage shared) {
                connection.writeMessage(shared);
            } else {
                connection.encoder().message((RespValue.Push) messages.get(i));
            }
        }
    }

    /** Must be called after the messages were written or dropped. */
    void release() {
        for (Object message : messages) {
            if (message instanceof SharedMessage shared) {
                shared.release();
            }
        }
        messages.clear();
    }
}
