package io.raftkv.transfer;

import java.util.function.LongUnaryOperator;

/** Returns the real deadlines for those that a cluster has during an import. */
public record RealDeadlines(LongUnaryOperator ofKey, LongUnaryOperator ofField) {
    public static final RealDeadlines SAME =
            new RealDeadlines(LongUnaryOperator.identity(), LongUnaryOperator.identity());
}
