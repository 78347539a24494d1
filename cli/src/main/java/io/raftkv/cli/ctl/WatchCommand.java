package io.raftkv.cli.ctl;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.LiveList;
import io.raftkv.callback.ServiceClient;
import io.raftkv.callback.SessionState;
import io.raftkv.callback.Slot;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Signals;
import io.raftkv.overview.Json;
import io.raftkv.overview.ServiceFields;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * {@code ctl watch}.
 *
 * <p>Threads: one, and those of the listeners.
 */
@Command(
        name = "watch",
        description = {
            "Print the members, leaders and slots of a service, and then each change, until CTRL+C.",
            "Each of the three kinds keeps its order. With --output json, each line is an object."
        },
        footer = "Example: watch billing")
final class WatchCommand implements Callable<Integer> {
    private final CtlSession session;
    private final CountDownLatch outputEnded = new CountDownLatch(1);

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Parameters(paramLabel = "SERVICE", arity = "0..1", description = "Default: that of --service.")
    private @Nullable String service;

    /** Belongs to the listener of the state. */
    private boolean wasAway;

    WatchCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        ClientConfig config = session.config().withService(service == null ? output.service(session) : service);
        return Signals.interrupting(() -> {
            try (ServiceClient client = ServiceClient.connect(config)) {
                client.watchMembers(printer("member-join", "member-leave", address -> Map.of("address", address)));
                client.watchLeaders(printer("leader", "leader-gone", ServiceFields::of));
                client.watchSlots(this.<Slot>printer("slot", "slot-emptied", ServiceFields::of));
                client.watchState(this::report);
                outputEnded.await();
                return ExitCode.OK;
            }
        });
    }

    private void report(SessionState state) {
        boolean isAway = state != SessionState.ACTIVE;
        if (isAway != wasAway) {
            session.warn(isAway ? "the coordinator does not reply; trying on" : "the coordinator replies again");
        }
        wasAway = isAway;
    }

    private <T> LiveList.Listener<T> printer(String put, String removed, Function<T, Map<String, Object>> fields) {
        return new LiveList.Listener<>() {
            @Override
            public void onPut(T item) {
                print(put, fields.apply(item));
            }

            @Override
            public void onRemove(T item) {
                print(removed, fields.apply(item));
            }
        };
    }

    private void print(String event, Map<String, Object> fields) {
        String time = Instant.now().truncatedTo(ChronoUnit.MILLIS).toString();
        if (output.json()) {
            Map<String, Object> all = new LinkedHashMap<>();
            all.put("time", time);
            all.put("event", event);
            all.putAll(fields);
            session.print(Json.of(all));
        } else {
            StringBuilder line = new StringBuilder(time + " " + event);
            fields.forEach(
                    (name, value) -> line.append(' ').append(name).append('=').append(ServiceCommands.word(value)));
            session.print(line.toString());
        }
        if (session.console().out().checkError()) { // The reader of a pipe has ended.
            outputEnded.countDown();
        }
    }
}
