package io.raftkv.kvserver.command;

/** Reads how long a blocking command waits. The texts of the errors are those of Redis. */
public final class WaitingTime {
    private WaitingTime() {}

    /** Returns the ms of a time in seconds, which may have a fraction; {@link Command.Timeout#NONE} for 0. */
    public static long ofSeconds(byte[] seconds) throws CommandException {
        FloatingNumber.parse(seconds, "ERR timeout is not a float or out of range");
        double ms = Math.ceil(Doubles.parse(seconds) * 1_000);
        return notNegative(ms < Long.MAX_VALUE ? (long) ms : -1); // Redis calls a time that is too long negative.
    }

    /** Returns a time in ms; {@link Command.Timeout#NONE} for 0. */
    public static long ofMs(byte[] ms) throws CommandException {
        return notNegative(Decimal.parse(ms, "ERR timeout is not an integer or out of range"));
    }

    private static long notNegative(long ms) throws CommandException {
        if (ms < 0) {
            throw new CommandException("ERR timeout is negative");
        }
        return ms;
    }
}
