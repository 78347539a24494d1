package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How to read one of the lists of a service, and the events that change it.
 *
 * @param name for {@code SESSION.WATCH}
 * @param command returns the number of the last event, and the rows
 * @param <K> identifies an item
 */
record ListKind<K extends Comparable<K>, T>(
        String name, String command, Function<RespValue, T> row, Function<T, K> key, EventReader<K, T> events) {
    static final ListKind<String, String> MEMBERS =
            new ListKind<>("MEMBERS", "MEMBER.LIST", RespValue::asText, address -> address, ListKind::member);
    static final ListKind<Integer, Slot> SLOTS =
            new ListKind<>("SLOTS", "SLOT.LIST", Slot::of, Slot::index, ListKind::slot);
    static final ListKind<String, Holder> LEADERS =
            new ListKind<>("LEADERS", "LEADER.LIST", Holder::of, Holder::name, ListKind::leader);

    /** @param item null if it is gone */
    record Update<K, T>(long seq, K key, @Nullable T item) {}

    interface EventReader<K, T> {
        /** Returns null if the event does not concern the list. */
        @Nullable
        Update<K, T> read(long seq, String kind, List<RespValue> args);
    }

    private static @Nullable Update<String, String> member(long seq, String kind, List<RespValue> args) {
        return switch (kind) {
            case "member-join" ->
                new Update<>(seq, args.get(1).asText(), args.get(1).asText());
            case "member-leave" -> new Update<>(seq, args.get(0).asText(), null);
            default -> null;
        };
    }

    private static @Nullable Update<Integer, Slot> slot(long seq, String kind, List<RespValue> args) {
        if (!kind.equals("slot")) {
            return null;
        }
        int index = args.get(0).asInt();
        String text = args.get(1).asNullableText();
        long owner = args.size() > 2 ? args.get(2).asLong() : 0;
        return new Update<>(seq, index, text == null ? null : new Slot(index, text, seq, owner));
    }

    private static @Nullable Update<String, Holder> leader(long seq, String kind, List<RespValue> args) {
        return switch (kind) {
            case "leader" ->
                new Update<>(seq, args.get(0).asText(), args.size() == 1 ? null : Holder.of(RespValue.array(args)));
            case "elected" ->
                new Update<>(
                        seq,
                        "",
                        new Holder(
                                "",
                                args.get(2).asText(),
                                args.get(0).asLong(),
                                args.get(1).asLong()));
            case "leader-failed" -> new Update<>(seq, "", null);
            default -> null;
        };
    }
}
