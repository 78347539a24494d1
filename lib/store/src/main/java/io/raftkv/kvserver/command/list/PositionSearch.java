package io.raftkv.kvserver.command.list;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * LPOS, with its options. Threads: immutable.
 *
 * @param rank the number of the first match that counts; negative to search from the end
 * @param count the most matches; 0 for all, and -1 for one that is not returned as an array
 * @param most the most elements to compare; 0 for all
 */
record PositionSearch(long rank, long count, long most) {
    /** Up to this {@code COUNT}, the limit of the reply needs no search. */
    private static final int FEW = 1_000;

    static Command row() {
        return Command.read(138, "lpos", PositionSearch::lpos)
                .replyBytes(PositionSearch::replyBytes)
                .since(Feature.REDIS_7);
    }

    private static PositionSearch of(Args args) throws CommandException {
        long rank = 1;
        long count = -1;
        long most = 0;
        for (int i = 3; i < args.count(); i += 2) {
            boolean hasValue = i + 1 < args.count();
            if (hasValue && args.is(i, "RANK")) {
                rank = args.has(Feature.RESULTS_OF_REDIS_8_8)
                        ? args.integer(i + 1, -Long.MAX_VALUE, Long.MAX_VALUE)
                        : args.integer(i + 1);
                if (rank == 0) {
                    throw new CommandException("ERR RANK can't be zero: use 1 to start from the first match, 2 from the"
                            + " second ... or use negative to start from the end of the list");
                }
            } else if (hasValue && args.is(i, "COUNT")) {
                count = Decimal.atLeast(0, args.get(i + 1), "ERR COUNT can't be negative");
            } else if (hasValue && args.is(i, "MAXLEN")) {
                most = Decimal.atLeast(0, args.get(i + 1), "ERR MAXLEN can't be negative");
            } else {
                throw new CommandException(Errors.SYNTAX);
            }
        }
        return new PositionSearch(rank, count, most);
    }

    private static RespValue lpos(View view, Args args) throws CommandException {
        PositionSearch search = of(args);
        List<RespValue> found = new ArrayList<>();
        search.find(view, args, position -> {
            view.allocate(0);
            found.add(RespValue.integer(position));
        });
        if (search.count >= 0) {
            return RespValue.array(found);
        }
        return found.isEmpty() ? RespValue.nil() : found.get(0);
    }

    private static long replyBytes(View view, Args args) throws CommandException {
        PositionSearch search = of(args);
        if (!args.isOutsideLog() || search.count < 0) {
            return 0;
        }
        boolean isFew = search.count > 0 && search.count <= FEW;
        return args.itemBytes(isFew ? search.count : search.find(view, args, position -> {}));
    }

    /** Passes on the index of each match, and returns their number. */
    private long find(View view, Args args, LongConsumer positions) {
        Rows list = view.rows(args.key(1), Type.LIST);
        if (list == null) {
            return 0;
        }
        long found = 0;
        long skipped = 0;
        Matches matches = new Matches(list, args.get(2), rank < 0);
        for (long looked = 0; (most == 0 || looked < most) && matches.next(); looked++) {
            if (matches.isEqual() && ++skipped >= Math.abs(rank)) {
                positions.accept(matches.rank);
                if (++found == Math.abs(count)) {
                    break;
                }
            }
        }
        return found;
    }
}
