package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.apply.TransactionId;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.shard.SessionToken;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Writes {@link ShardWork} as the arguments of a command.
 *
 * <p>Threads: one.
 */
final class WorkWriter {
    /** A transaction may have millions of commands. They share these arguments. */
    private static final byte[][] SMALL_NUMBERS =
            IntStream.range(0, 256).mapToObj(WorkWriter::textOf).toArray(byte[][]::new);

    final List<byte[]> args = new ArrayList<>();

    WorkWriter text(String text) {
        args.add(text.getBytes(StandardCharsets.ISO_8859_1));
        return this;
    }

    WorkWriter number(long number) {
        args.add(number >= 0 && number < SMALL_NUMBERS.length ? SMALL_NUMBERS[(int) number] : textOf(number));
        return this;
    }

    WorkWriter flag(boolean isSet) {
        return number(isSet ? 1 : 0);
    }

    WorkWriter id(TransactionId id) {
        return number(id.group()).number(id.session()).number(id.sequence());
    }

    private static byte[] textOf(long number) {
        return Long.toString(number).getBytes(StandardCharsets.ISO_8859_1);
    }

    WorkWriter session(SessionToken session, long sequence) {
        args.add(session.text());
        return number(sequence);
    }

    /** The leader finds a command by its name. The client may have sent another one: SORT without STORE is executed as SORT_RO. */
    void commands(List<Queued> commands) {
        Map<String, byte[]> names = new HashMap<>();
        for (Queued queued : commands) {
            number(queued.database()).number(queued.args().length);
            args.add(names.computeIfAbsent(
                    queued.command().spec().name(), name -> name.getBytes(StandardCharsets.ISO_8859_1)));
            args.addAll(Arrays.asList(queued.args()).subList(1, queued.args().length));
        }
    }

    void watched(List<Watched> watched) {
        number(watched.size());
        for (Watched key : watched) {
            number(key.database());
            args.add(key.key().bytes());
            number(key.version());
        }
    }
}
