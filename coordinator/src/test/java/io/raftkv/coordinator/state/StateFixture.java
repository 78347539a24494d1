package io.raftkv.coordinator.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.Fence;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.StateMachine.FrozenState;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Applies commands to a state machine, one by one. */
final class StateFixture {
    static final int LEASE_MS = 600;

    final CoordinatorState state;
    long index;
    long timeMs = 1_000_000;

    StateFixture(int shards, Node... founders) {
        state = new CoordinatorState(shards, LEASE_MS, List.of(founders), CoordinatorState.Observer.NONE);
    }

    RespValue apply(Command command) {
        return apply(timeMs, CommandCodec.encode(command));
    }

    RespValue apply(long atMs, Bytes command) {
        return state.apply(new EntryInfo(++index, atMs, atMs), command);
    }

    void ok(Command command) {
        assertThat(apply(command)).isEqualTo(RespValue.ok());
    }

    String error(Command command) {
        return apply(command).errorMessage();
    }

    long open(String service) {
        return apply(new Command.OpenSession(service, 2_000)).asList().get(0).asLong();
    }

    RespValue setSlot(String service, int slot, String text) {
        return apply(new Command.SetSlot(service, slot, Bytes.utf8(text), null, null, false));
    }

    RespValue setSlot(String service, int slot, String text, Fence fence) {
        return apply(new Command.SetSlot(service, slot, Bytes.utf8(text), null, fence, false));
    }

    RespValue elect(long session, int epoch) {
        return apply(new Command.Elect(session, epoch));
    }

    RespValue join(int gid, String addresses) {
        SortedMap<Integer, List<String>> groups = new TreeMap<>();
        groups.put(gid, List.of(addresses.split(",")));
        return apply(new Command.JoinGroups(groups));
    }

    /** Returns the events after {@code seq} that {@code session} receives, as text. */
    List<String> events(String service, long session, long seq) {
        List<Event> events = state.eventsAfter(service, seq);
        assertThat(events).isNotNull();
        return events.stream()
                .filter(event -> event.concerns(session))
                .map(event -> event.kind().word()
                        + event.args().stream().map(arg -> " " + arg.toUtf8()).collect(Collectors.joining()))
                .toList();
    }

    String map() {
        return format(state.map(-1));
    }

    /** Formats a map like the shell. */
    static String format(RespValue map) {
        var fields = map.asMap();
        String shards =
                fields.get("shards").asList().stream().map(RespValue::asText).collect(Collectors.joining(" "));
        String groups = fields.get("groups").asMap().entrySet().stream()
                .map(group -> group.getKey() + ":["
                        + group.getValue().asList().stream()
                                .map(RespValue::asText)
                                .collect(Collectors.joining(" "))
                        + "]")
                .collect(Collectors.joining(" "));
        return "{" + fields.get("version").asText() + " [" + shards + "] map[" + groups + "]}";
    }

    byte[] snapshot() {
        try (FrozenState frozen = state.freeze()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            frozen.writeTo(out);
            return out.toByteArray();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void load(byte[] snapshot) {
        try {
            state.load(new ByteArrayInputStream(snapshot)).run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static List<Integer> numbers(RespValue list) {
        return list.asList().stream().map(v -> (int) v.asLong()).toList();
    }

    static List<String> texts(RespValue list) {
        return list.asList().stream().map(v -> v.isNull() ? "null" : v.asText()).toList();
    }

    static RespValue row(Object... fields) {
        return RespValue.array(Arrays.stream(fields)
                .map(f -> f instanceof Number n ? RespValue.integer(n.longValue()) : RespValue.bulk(f.toString()))
                .toList());
    }
}
