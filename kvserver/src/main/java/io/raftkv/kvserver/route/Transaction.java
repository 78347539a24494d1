package io.raftkv.kvserver.route;

import io.raftkv.kvserver.apply.CallCounts;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.kvserver.script.ScriptHeap;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** The commands between MULTI and EXEC. Threads: the loop of the connection. */
public final class Transaction {
    static final int NO_SLOT = -1;
    static final String BROKEN = "EXECABORT Transaction discarded because of previous errors.";

    public final List<Queued> commands = new ArrayList<>();
    /** The messages of PUBLISH and SPUBLISH, which are sent when the transaction was executed. */
    public final List<Message> messages = new ArrayList<>();
    /** The commands on the server or the connection. They have no part in the log entry, and {@link #size} does not count them. */
    public final List<Local> locals = new ArrayList<>();

    /** The size of all commands and messages, also of those that were refused. */
    public RequestSize total = RequestSize.EMPTY;
    /** Approximate memory of {@link #commands} and {@link #messages}. */
    public long heapBytes;
    /** What EXEC reserves for the new scripts among the commands. */
    public ScriptHeap scripts = ScriptHeap.NONE;
    /** Whether a command was refused. Then EXEC fails. */
    public boolean isBroken;

    /** A hash slot of the keys of a cluster client. */
    int hashSlot = NO_SLOT;

    boolean hasSeveralSlots;

    /** The database after the queued commands. */
    int database;

    public Transaction(int database) {
        this.database = database;
    }

    void use(int slot) {
        hasSeveralSlots |= hashSlot != NO_SLOT && hashSlot != slot;
        hashSlot = slot;
    }

    public int size() {
        return commands.size() + messages.size();
    }

    /** Receives a command or a message as the client has sent it. */
    public interface Visitor {
        void visit(int database, String name, byte[][] args);
    }

    /** Visits the commands and messages in their order. */
    public void forEach(Visitor visitor) {
        int sent = 0;
        for (int place = 0; place < size(); place++) {
            if (sent < messages.size() && messages.get(sent).place() == place) {
                Message message = messages.get(sent++);
                visitor.visit(database, message.command().name(), message.args());
            } else {
                Queued queued = commands.get(place - sent);
                visitor.visit(
                        queued.database(),
                        ScriptRights.nameOf(queued.command(), queued.args()),
                        ScriptRights.sent(queued.command(), queued.args()));
            }
        }
    }

    /** Counts the commands and messages, given the reply to EXEC. */
    public CallCounts counts(List<RespValue> replies) {
        CallCounts counts = new CallCounts();
        Iterator<RespValue> reply = replies.iterator();
        forEach((ofCommand, name, args) -> counts.called(name, reply.next()));
        return counts;
    }

    /**
     * A message of a transaction.
     *
     * @param place of its reply among all replies
     * @param args of PUBLISH or SPUBLISH
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Message(int place, boolean isInShard, byte[][] args) {
        public CommandSpec command() {
            return KvCommands.get(isInShard ? "spublish" : "publish");
        }
    }

    /** @param place of its reply among all replies */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Local(int place, byte[][] args) {}

    /** Returns whether a command may change data or publish a message. */
    public boolean mayWrite() {
        return !messages.isEmpty()
                || commands.stream().anyMatch(queued -> queued.command().isWrite());
    }
}
