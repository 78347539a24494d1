package io.raftkv.service;

import io.raftkv.client.ClientRequest;
import io.raftkv.client.WriteNumbers;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The session of a client. It is opened for the first command, and again after it has expired.
 *
 * <p>Threads: the loop.
 */
final class ClientSession {
    private record Open(long id, WriteNumbers numbers) {}

    private final ClientCore core;
    private final byte[] version;
    private final List<Command> waiting = new ArrayList<>();
    private @Nullable Open current;

    ClientSession(ClientCore core, int codecVersion) {
        this.core = core;
        this.version = Wire.words(codecVersion)[0];
    }

    /** Returns the request that executes a command once. Threads: any. */
    ClientRequest command(byte[] command) {
        return new Command(command);
    }

    /** Frees the session at the service, if there is a leader. Otherwise it expires. */
    CompletableFuture<?> close() {
        HostPort leader = core.search().leader();
        RespClient connection = leader == null ? null : core.search().links().open(leader);
        return current == null || connection == null
                ? CompletableFuture.completedFuture(null)
                : connection.send(Wire.words("CLOSE", current.id()));
    }

    private void open(HostPort leader) {
        RespClient connection = Objects.requireNonNull(core.search().links().open(leader));
        CompletableFuture<RespValue> opened = connection.send("OPEN");
        core.engine().after(core.timeoutMs(), () -> {
            if (!opened.isDone()) {
                connection.close();
            }
        });
        opened.whenComplete((reply, failure) -> {
            List<Command> all = List.copyOf(waiting);
            waiting.clear();
            if (reply instanceof RespValue.Int id) {
                current = new Open(id.value(), new WriteNumbers(Wire.WINDOW));
                all.forEach(Command::run);
                return;
            }
            if (reply == null
                    || reply instanceof RespValue.Error error && error.code().equals(Wire.NOT_LEADER)) {
                core.search().lost(leader);
            }
            String why =
                    leader + ": " + (reply instanceof RespValue.Error error ? error.message() : "no reply to OPEN");
            all.forEach(command -> command.withoutSession(why));
        });
    }

    private final class Command extends ServiceRequest {
        /** Null until the command has a number. */
        private @Nullable Open session;

        private long number;

        Command(byte[] command) {
            super(core, Wire.words("SUBMIT", command), true);
        }

        @Override
        void attemptAt(HostPort leader) {
            if (session == null && current == null) {
                waiting.add(this);
                if (waiting.size() == 1) {
                    open(leader);
                }
                return;
            }
            if (session == null && current != null && !current.numbers().isFull()) {
                session = current;
                number = session.numbers().take();
            }
            if (session == null) {
                retryLater("an earlier command has no reply");
            } else {
                sendTo(
                        leader,
                        Wire.words(
                                args[0],
                                version,
                                session.id(),
                                number,
                                session.numbers().ackedBelow(),
                                args[1]));
            }
        }

        void withoutSession(String why) {
            retryLater(why);
        }

        @Override
        protected void refused(RespValue.Error error, HostPort from) {
            if (error.code().equals(ServiceException.NO_SESSION)) {
                current = Objects.equals(current, session) ? null : current;
                if (!mayHaveHappened()) {
                    session = null;
                    run();
                    return;
                }
            }
            super.refused(error, from);
        }

        @Override
        protected void ended(@Nullable RespValue reply) {
            if (session != null) {
                session.numbers().end(number);
            }
        }
    }
}
