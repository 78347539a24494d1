package io.raftkv.resp;

import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Asks many connections something, each on its own loop, and collects the results. So the state of a connection needs no locks.
 *
 * <p>Threads: any.
 */
public final class ClientSurvey<T> {
    private final Consumer<List<T>> result;
    private final List<T> found = new ArrayList<>();
    private int openLoops;

    private ClientSurvey(int loops, Consumer<List<T>> result) {
        this.openLoops = loops;
        this.result = result;
    }

    /**
     * Asks all {@code connections}.
     *
     * @param question returns a result, or null for none; called on the loop of the connection
     * @param result receives all results, without an order; called once, on any loop
     */
    public static <T> void ask(
            Collection<RespConnection> connections,
            Function<RespConnection, @Nullable T> question,
            Consumer<List<T>> result) {
        Map<EventLoop, List<RespConnection>> byLoop = new HashMap<>();
        for (RespConnection connection : connections) {
            byLoop.computeIfAbsent(connection.eventLoop(), loop -> new ArrayList<>())
                    .add(connection);
        }
        if (byLoop.isEmpty()) {
            result.accept(List.of());
            return;
        }
        ClientSurvey<T> survey = new ClientSurvey<>(byLoop.size(), result);
        byLoop.forEach((loop, ofLoop) -> {
            if (loop.inEventLoop()) {
                survey.add(ofLoop, question);
                return;
            }
            try {
                loop.execute(() -> survey.add(ofLoop, question));
            } catch (RejectedExecutionException ended) {
                survey.add(List.of(), question); // The loop has closed its connections.
            }
        });
    }

    private void add(List<RespConnection> connections, Function<RespConnection, @Nullable T> question) {
        List<T> results = new ArrayList<>();
        for (RespConnection connection : connections) {
            T answer = question.apply(connection);
            if (answer != null) {
                results.add(answer);
            }
        }
        boolean isLast;
        synchronized (this) {
            found.addAll(results);
            isLast = --openLoops == 0;
        }
        if (isLast) {
            result.accept(found);
        }
    }
}
