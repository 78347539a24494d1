package io.raftkv.config.units;

import java.util.Locale;

/** What a whole number counts. Its text may name another unit: {@code 2s} is 2,000 {@link #MILLISECONDS}. */
public enum Unit {
    /** A number that is neither a size nor a time. */
    NONE(1, ""),
    BYTES(1, "64kb"),
    MEBIBYTES(1 << 20, "10gb"),
    MICROSECONDS(1_000, "10ms"),
    MILLISECONDS(1_000_000, "2s"),
    SECONDS(1_000_000_000, "5m");

    /** Bytes or nanoseconds. */
    private final long length;

    private final String example;

    Unit(long length, String example) {
        this.length = length;
        this.example = example;
    }

    /**
     * Returns how many of this unit a text stands for. Only a number without a unit can be negative.
     *
     * @throws IllegalArgumentException if the text has another form, or would have to be rounded
     */
    public long parse(String text) {
        if (text.matches("-?[0-9]{1,18}")) {
            return Long.parseLong(text);
        }
        if (this == NONE || text.matches("[0-9.]*")) { // In 2.000, the point may be meant to separate thousands.
            throw new IllegalArgumentException("'" + text + "' is not a whole number");
        }
        long amount = this == BYTES || this == MEBIBYTES
                ? Sizes.parse(text)
                : Times.parse(text).toNanos();
        if (amount % length != 0) {
            throw new IllegalArgumentException("'" + text + "' is not a whole number of " + this);
        }
        return amount / length;
    }

    /** Returns the end of a sentence that says which numbers are allowed. */
    public String hint() {
        return this == NONE ? "" : ", in " + this + " or with a unit as in " + example;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
