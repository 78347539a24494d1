package io.raftkv.cli.bench;

import io.raftkv.config.units.Unit;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * The options for the amount and the kind of load.
 *
 * <p>Threads: read-only after the command line was parsed.
 */
final class Plan {
    private static final int MAX_INTERVAL_SECONDS = 5;

    /** The kinds of commands. */
    enum Workload {
        SET,
        GET,
        /** Half of each. */
        MIXED
    }

    @Option(
            names = "--workload",
            paramLabel = "set|get|mixed",
            description = "The commands; mixed means half of each. Default: mixed.")
    Workload workload = Workload.MIXED;

    @Option(
            names = "--clients",
            paramLabel = "N",
            description = "The number of clients. Each has its own connections. Default: 8.")
    int clients = 8;

    @Option(names = "--in-flight", paramLabel = "N", description = "Batches in flight per client. Default: 8.")
    int inFlight = 8;

    @Option(names = "--pipeline", paramLabel = "N", description = "Commands per batch. Default: 1.")
    int pipeline = 1;

    @Option(
            names = "--value-size",
            converter = InBytes.class,
            paramLabel = "BYTES",
            description = "The size of each value. Default: 100.")
    int valueBytes = 100;

    @Option(names = "--keys", paramLabel = "N", description = "The number of different keys. Default: 100000.")
    int keys = 100_000;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "Commands per second. Delays against this rate count as latency. Default: no limit.")
    int rate;

    @Option(
            names = "--seconds",
            converter = InSeconds.class,
            paramLabel = "N",
            description = "The measured time in seconds. Default: 10.")
    int seconds = 10;

    @Option(
            names = "--warmup",
            converter = InSeconds.class,
            paramLabel = "SECONDS",
            description = "The time before the measurement. Default: 3.")
    int warmupSeconds = 3;

    @Option(
            names = "--every",
            converter = InSeconds.class,
            paramLabel = "SECONDS",
            description = "Also print the throughput at this interval.")
    int everySeconds;

    static final class InBytes implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return number(Unit.BYTES, text);
        }
    }

    static final class InSeconds implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return number(Unit.SECONDS, text);
        }
    }

    private static int number(Unit unit, String text) {
        try {
            return Math.toIntExact(unit.parse(text.replaceFirst("^\\+", "")));
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new TypeConversionException(
                    "'" + text + "' is not allowed; allowed: a whole number up to " + Integer.MAX_VALUE + unit.hint());
        }
    }

    /** @throws IllegalArgumentException if an option is out of range */
    void check() {
        if (Math.min(Math.min(clients, inFlight), Math.min(pipeline, Math.min(keys, seconds))) < 1
                || Math.min(valueBytes, Math.min(rate, warmupSeconds)) < 0) {
            throw new IllegalArgumentException("--clients, --in-flight, --pipeline, --keys and --seconds must be"
                    + " at least 1, --value-size, --rate and --warmup at least 0");
        }
        if (rate > 0 && rate * (long) MAX_INTERVAL_SECONDS < (long) clients * inFlight * pipeline) {
            throw new IllegalArgumentException(
                    "--rate " + rate + " is too little for so many batches in flight: each would wait more than "
                            + MAX_INTERVAL_SECONDS + " s; reduce --clients, --in-flight or --pipeline");
        }
    }
}
