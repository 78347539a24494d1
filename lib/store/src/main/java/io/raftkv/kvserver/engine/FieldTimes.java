package io.raftkv.kvserver.engine;

/**
 * When the fields of a hash expire. The engine needs only these two times; the rows have the others.
 *
 * @param firstMs the earliest deadline of a field
 * @param lastMs the latest one, from which on the key is absent; {@link View#NO_DEADLINE} if some field has none
 */
public record FieldTimes(long firstMs, long lastMs) {
    /** No field has a deadline. */
    public static final FieldTimes NONE = new FieldTimes(View.NO_DEADLINE, View.NO_DEADLINE);

    public boolean isNone() {
        return firstMs == View.NO_DEADLINE;
    }
}
