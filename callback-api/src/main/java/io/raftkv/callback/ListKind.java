package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How to read one of the lists of a service, and the events that change it.
 *
 * @param name for {@code SESSION.WATCH}
 * @param options of the command, after the service
 * @param command returns the number of the last event, and the rows
 * @param <K> identifies an item
 */
record ListKind<K extends Comparable<K>, T>(
        String name,
        String command,
        List<String> options,
        Function<RespValue, T> row,
        Function<T, K> key,
        EventReader<K, T> events) {
    static final ListKind<String, String> MEMBERS = new ListKind<>(
            "MEMBERS", "MEMBER.LIST", List.of(), RespValue::asText, address -> address, ListKind::member);
    static final ListKind<String, Instance> INSTANCES = new ListKind<>(
            "MEMBERS", "MEMBER.LIST", List.of("WITHDATA"), ListKind::instanceOf, Instance::address, ListKind::instance);
    static final ListKind<Integer, Slot> SLOTS =
            new ListKind<>("SLOTS", "SLOT.LIST", List.of(), Slot::of, Slot::index, ListKind::slot);
    static final ListKind<String, Holder> LEADERS =
            new ListKind<>("LEADERS", "LEADER.LIST", List.of(), Holder::of, Holder::name, ListKind::leader);

    /** @param item null if it is gone */
    record Update<K, T>(long seq, K key, @Nullable T item) {}

    interface EventReader<K, T> {
        /** Returns null if the event does not concern the list. */
        @Nullable
        Update<K, T> read(long seq, String kind, List<RespValue> args);
    }

    /** Returns the command that reads the list. */
    String[] request(String service) {
        return Stream.concat(Stream.of(command, service), options.stream()).toArray(String[]::new);
    }

    private static Instance instanceOf(RespValue reply) {
        List<RespValue> row = reply.asRow(2);
        return new Instance(row.get(0).asText(), row.get(1).asText());
    }

    private static @Nullable Update<String, Instance> instance(long seq, String kind, List<RespValue> args) {
        if (kind.equals("member-data")) {
            String address = args.get(0).asText();
            return new Update<>(seq, address, new Instance(address, args.get(1).asText()));
        }
        Update<String, String> member = member(seq, kind, args);
        if (member == null) {
            return null;
        }
        String data = args.size() > 2 ? args.get(2).asText() : "";
        return new Update<>(seq, member.key, member.item == null ? null : new Instance(member.key, data));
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
