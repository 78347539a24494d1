package io.raftkv.raft.driver;

import io.raftkv.raft.ApplyElsewhere;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.StateDoesNotFit;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.core.CommandBatch;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.replica.UserCode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Committed entries that a state machine applies, and the completions of their commands. Threads: the event loop adds the
 * entries, then the thread of the state machine applies them, then the event loop reads the outcome.
 */
final class EntryBatch {
    /** The commands that a state machine sees in advance. The data of many more would not stay in the processor's cache. */
    private static final int COMMANDS_AHEAD = 32;

    private record Part(Entry entry, List<Completion> completions) {}

    private final long before;
    private final List<Part> parts = new ArrayList<>();
    /** The number of entries that were applied completely. */
    private int applied;
    /** The number of commands of the next entry that were applied. */
    private int commands;

    private @Nullable Throwable cause;

    /** @param before index of the last entry before the batch */
    EntryBatch(long before) {
        this.before = before;
    }

    long before() {
        return before;
    }

    /** @param completions of the commands of the entry, in their order; empty if the entry was not proposed here */
    void add(Entry entry, List<Completion> completions) {
        parts.add(new Part(entry, completions));
    }

    boolean isEmpty() {
        return parts.isEmpty();
    }

    /**
     * Applies the entries until a command fails. Each command is completed before the next one is applied. Returns whether
     * none has failed. After {@link ApplyElsewhere}, the next call continues with the command that has thrown it.
     *
     * @param mayMove whether {@link ApplyElsewhere} is passed on. Otherwise it is a failure
     * @param observer receives each entry that was applied
     */
    boolean applyTo(StateMachine machine, boolean mayMove, Consumer<Entry> observer) {
        while (applied < parts.size()) {
            Part part = parts.get(applied);
            try {
                if (part.entry().type() == Entry.Type.COMMANDS) {
                    apply(part, machine);
                } else if (part.entry().type() == Entry.Type.NO_OP) {
                    UserCode.run(machine::termBegins);
                }
            } catch (Throwable e) {
                Throwable thrown = e instanceof UserCode.Threw user ? user.thrown() : e;
                if (mayMove && thrown instanceof ApplyElsewhere move) {
                    throw move;
                }
                cause = thrown;
                return false;
            }
            applied++;
            commands = 0;
            observer.accept(part.entry());
        }
        return true;
    }

    private void apply(Part part, StateMachine machine) throws UserCode.Threw {
        Entry entry = part.entry();
        EntryInfo info = new EntryInfo(entry.index(), entry.timeMs(), entry.clusterTimeMs());
        List<@Nullable Bytes> all = CommandBatch.commands(entry.payload());
        for (int announced = commands; commands < all.size(); ) {
            if (commands == announced) {
                announced = Math.min(all.size(), announced + COMMANDS_AHEAD);
                List<Bytes> next = withoutRemoved(all.subList(commands, announced));
                UserCode.run(() -> machine.lookAhead(next));
            }
            int position = commands;
            Bytes command = all.get(position);
            Object result = command == null ? null : UserCode.apply(machine, info, command);
            commands++;
            if (command != null && position < part.completions().size()) {
                UserCode.succeed(part.completions().get(position), result);
            }
        }
    }

    private static List<Bytes> withoutRemoved(List<@Nullable Bytes> commands) {
        List<Bytes> present = new ArrayList<>(commands.size());
        for (Bytes command : commands) {
            if (command != null) {
                present.add(command);
            }
        }
        return present;
    }

    /** Returns the index of the last entry that was applied. */
    long last() {
        return before + applied;
    }

    /** Returns what the first command that was not applied has thrown, or null if all were applied. */
    @Nullable
    Throwable cause() {
        return cause;
    }

    /** Returns which command has failed. */
    GroupFailure failure() {
        return cause instanceof StateDoesNotFit full
                ? GroupFailure.of(full)
                : new GroupFailure(last() + 1, commands, String.valueOf(cause));
    }

    /** Fails the commands that were not applied. */
    void failRest(RaftException why) {
        int from = commands;
        for (Part part : parts.subList(applied, parts.size())) {
            List<Completion> completions = part.completions();
            UserCode.fail(completions.subList(Math.min(from, completions.size()), completions.size()), why);
            from = 0;
        }
    }
}
