package io.raftkv.kvclient;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.ScriptError;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/**
 * Asks each connection for the marks of {@link ScriptError}, directly before its first script. That takes no further round trip.
 *
 * <p>Threads: the client's event loop.
 */
final class ScriptMarks {
    private static final Pattern NOT_EXECUTED = Pattern.compile("; (nothing was|the command was not) executed");

    /** The last question to each server. */
    private final Map<HostPort, Question> questions = new HashMap<>();

    /** Its reply arrives before the replies to all later commands of the connection. */
    record Question(RespClient connection, CompletableFuture<RespValue> reply) {
        boolean isGranted() {
            return code() == ErrorCode.NONE;
        }

        /** An older server replies ERR. Other errors, such as LOADING or OOM, pass. */
        private boolean isWorthRepeating() {
            return reply.isDone() && !isGranted() && code() != ErrorCode.ERR;
        }

        private ErrorCode code() {
            return reply.isDone() && !reply.isCompletedExceptionally() ? ErrorCode.of(reply.join()) : ErrorCode.OTHER;
        }
    }

    /** Returns the question that covers the next command on a connection. Sends it if necessary. */
    Question ask(HostPort server, RespClient connection) {
        Question last = questions.get(server);
        if (last == null || last.connection != connection || last.isWorthRepeating()) {
            last = new Question(connection, connection.send(ScriptError.ASK));
            questions.put(server, last);
        }
        return last;
    }

    /** Returns the probable meaning of an error of a release without marks. Its sessions state that they have executed nothing. */
    static ErrorCode guess(RespValue.Error error) {
        ErrorCode code = ErrorCode.of(error);
        boolean isOfSessions = code == ErrorCode.BUSY || code == ErrorCode.SESSIONEXPIRED;
        return isOfSessions && !NOT_EXECUTED.matcher(error.message()).find() ? ErrorCode.OTHER : code;
    }
}
