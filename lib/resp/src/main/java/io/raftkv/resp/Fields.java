package io.raftkv.resp;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The named fields of a reply that is a map. The sender adds the fields one by one; the receiver reads them by name.
 *
 * <p>Threads: one at a time.
 */
public final class Fields {
    private final Map<String, RespValue> values;

    private Fields(Map<String, RespValue> values) {
        this.values = values;
    }

    /** Creates a map without fields. */
    public Fields() {
        this(new LinkedHashMap<>());
    }

    /**
     * Returns the fields of a received map.
     *
     * @throws RespTypeException if {@code reply} is not a map
     */
    public static Fields of(RespValue reply) {
        return new Fields(reply.asMap());
    }

    /** Adds a field. */
    public Fields add(String name, RespValue value) {
        values.put(name, value);
        return this;
    }

    /** Adds a text; null becomes the null value. */
    public Fields add(String name, @Nullable String value) {
        return add(name, RespValue.nullableBulk(value));
    }

    /** Adds an integer. */
    public Fields add(String name, long value) {
        return add(name, RespValue.integer(value));
    }

    /** Adds a list whose items are written by {@code writer}. */
    public <T> Fields add(String name, Collection<T> items, Function<T, RespValue> writer) {
        return add(name, RespValue.array(items.stream().map(writer).toList()));
    }

    /** Returns the map, with the fields in the order in which they were added. */
    public RespValue toReply() {
        List<RespValue> flat = new ArrayList<>(2 * values.size());
        values.forEach((name, value) -> {
            flat.add(RespValue.bulk(name));
            flat.add(value);
        });
        return new RespValue.MapValue(flat);
    }

    /** Returns the value of a field, or the null value if the map has no such field. */
    public RespValue get(String name) {
        return values.getOrDefault(name, RespValue.nil());
    }

    /**
     * Returns an integer, or 0 if the field is null or missing.
     *
     * @throws RespTypeException if the field is not an integer
     */
    public long number(String name) {
        RespValue value = get(name);
        return value.isNull() ? 0 : value.asLong();
    }

    /**
     * Returns a text, or null if the field is null or missing.
     *
     * @throws RespTypeException if the field is not a text
     */
    public @Nullable String text(String name) {
        return get(name).asNullableText();
    }

    /**
     * Returns the items of a list, each read by {@code reader}.
     *
     * @throws RespTypeException if the field is not a list
     */
    public <T extends @Nullable Object> List<T> list(String name, Function<? super RespValue, ? extends T> reader) {
        return get(name).asList(reader);
    }
}
