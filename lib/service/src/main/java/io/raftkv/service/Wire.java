package io.raftkv.service;

import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The words of the protocol. docs/libraries/raft-service.md describes the commands. */
final class Wire {
    /** The largest command, query or reply. */
    static final int MAX_BYTES = 8 << 20;
    /** The size of the parts of a snapshot. */
    static final int PART_BYTES = 1 << 20;
    /** The most replies that a session keeps, and so the most open numbers of a client. */
    static final int WINDOW = 1024;

    /** Nothing was executed. Repeat the request at the leader. */
    static final String NOT_LEADER = "NOTLEADER";
    /** Nothing was executed. Repeat the request. */
    static final String TRY_AGAIN = "TRYAGAIN";
    /** The command may have been executed. Repeat it under its number. */
    static final String UNKNOWN = "UNKNOWN";
    /** The kind of the push with a new roster. */
    static final String MEMBERS = "members";

    private Wire() {}

    /** Returns a request. Arrays stay as they are, and all other values become their text. */
    static byte[][] words(Object... values) {
        byte[][] words = new byte[values.length][];
        for (int i = 0; i < values.length; i++) {
            words[i] = values[i] instanceof byte[] bytes
                    ? bytes
                    : values[i].toString().getBytes(StandardCharsets.UTF_8);
        }
        return words;
    }

    static String text(byte[] word) {
        return new String(word, 0, Math.min(word.length, 300), StandardCharsets.UTF_8);
    }

    /** @throws IllegalArgumentException if the word is no number */
    static long number(byte[] word) {
        try {
            return Long.parseLong(text(word));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("'" + text(word) + "' is not a number", e);
        }
    }

    /** Returns an error. Its text may come from user code, so it is shortened to fit into a line of the protocol. */
    static RespValue error(String code, @Nullable String text) {
        String whole = code + " " + text;
        return RespValue.error(whole.length() <= 2000 ? whole : whole.substring(0, 2000) + "...");
    }

    /** Returns the error for a request that the group has failed. */
    static RespValue error(RaftException failure) {
        if (failure instanceof RaftException.QueryFailed) {
            return error(ServiceException.NO_RESULT, failure.getMessage());
        } else if (failure instanceof RaftException.OutcomeUnknown) {
            return error(UNKNOWN, failure.getMessage());
        }
        return error(failure instanceof RaftException.Busy ? TRY_AGAIN : NOT_LEADER, failure.getMessage());
    }

    /** Returns a completion that replies to a client. */
    static Completion replying(Reply reply, Function<@Nullable Object, RespValue> ofResult) {
        return new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                reply.send(ofResult.apply(result));
            }

            @Override
            public void failed(RaftException failure) {
                reply.send(error(failure));
            }
        };
    }

    /** Ends a request with an error of the protocol. */
    static final class Refusal extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final String code;

        Refusal(String code, String text) {
            super(text, null, false, false);
            this.code = code;
        }
    }
}
