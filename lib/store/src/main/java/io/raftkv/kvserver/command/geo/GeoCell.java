package io.raftkv.kvserver.command.geo;

import io.raftkv.kvserver.command.Range;
import io.raftkv.kvserver.command.zset.SortedSet;

/**
 * A cell of the grid on the earth. Each step halves all cells in both directions. The scores of geographical members alternate the bits of the
 * row and of the column. So the members in a cell have consecutive scores.
 *
 * <p>The formulas are those of Redis, also their order, so that results are rounded in the same way.
 *
 * @param column from west to east
 * @param row from south to north
 */
record GeoCell(long column, long row, int steps) {
    static final int MAX_STEPS = 26;

    static final double MAX_LONGITUDE = 180;
    static final double MAX_LATITUDE = 85.05112878;

    private static final long INT = 0xffffffffL;

    /** Returns the cell that contains a position. */
    static GeoCell of(GeoPoint point, int steps) {
        return of(point, steps, MAX_LATITUDE);
    }

    /** @param maxLatitude the northern end of the grid */
    static GeoCell of(GeoPoint point, int steps, double maxLatitude) {
        double x = (point.longitude() + MAX_LONGITUDE) / (2 * MAX_LONGITUDE);
        double y = (point.latitude() + maxLatitude) / (2 * maxLatitude);
        return new GeoCell((long) (x * (1L << steps)), (long) (y * (1L << steps)), steps);
    }

    /** Returns the smallest cell for a score. Any score has one, as in Redis on x86 processors. */
    static GeoCell ofScore(double score) {
        long bits = score < 0x1p63 ? (long) score : score < 0x1p64 ? (long) (score - 0x1p63) ^ Long.MIN_VALUE : 0;
        return new GeoCell(everySecond(bits >>> 1), everySecond(bits), MAX_STEPS);
    }

    /** Returns the bits of the row and the column in turn. The lowest bit is that of the row. */
    long bits() {
        return spread(row) | spread(column) << 1;
    }

    /** Moves the 32 low bits of a number to the even places. */
    private static long spread(long number) {
        long bits = number & INT;
        bits = (bits | bits << 16) & 0x0000ffff0000ffffL;
        bits = (bits | bits << 8) & 0x00ff00ff00ff00ffL;
        bits = (bits | bits << 4) & 0x0f0f0f0f0f0f0f0fL;
        bits = (bits | bits << 2) & 0x3333333333333333L;
        return (bits | bits << 1) & 0x5555555555555555L;
    }

    /** Reverts {@link #spread}. */
    private static long everySecond(long number) {
        long bits = number & 0x5555555555555555L;
        bits = (bits | bits >>> 1) & 0x3333333333333333L;
        bits = (bits | bits >>> 2) & 0x0f0f0f0f0f0f0f0fL;
        bits = (bits | bits >>> 4) & 0x00ff00ff00ff00ffL;
        bits = (bits | bits >>> 8) & 0x0000ffff0000ffffL;
        return (bits | bits >>> 16) & INT;
    }

    /** Returns the ranks of the members in this cell. */
    Range in(SortedSet set) {
        int shift = 2 * (MAX_STEPS - steps);
        long from = set.countBelow((double) (bits() << shift));
        long to = set.countBelow((double) (bits() + 1 << shift));
        return from >= to ? Range.EMPTY : new Range(from, to);
    }

    /** Returns a cell beside this one. The grid has no borders. */
    GeoCell neighbour(int east, int north) {
        return new GeoCell(move(column, east), move(row, north), steps);
    }

    private long move(long number, int by) {
        return by == 0 ? number : number + by & (1L << steps) - 1;
    }

    double west() {
        return -MAX_LONGITUDE + (column * 1.0 / (1L << steps)) * (2 * MAX_LONGITUDE);
    }

    double east() {
        return -MAX_LONGITUDE + ((column + 1 & INT) * 1.0 / (1L << steps)) * (2 * MAX_LONGITUDE);
    }

    double south() {
        return -MAX_LATITUDE + (row * 1.0 / (1L << steps)) * (2 * MAX_LATITUDE);
    }

    double north() {
        return -MAX_LATITUDE + ((row + 1 & INT) * 1.0 / (1L << steps)) * (2 * MAX_LATITUDE);
    }
}
