package io.raftkv.config.units;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads lengths of time. The units are in lower case, because {@code 1M} might be meant as a month. */
public final class Times {
    private static final Pattern TEXT = Pattern.compile("([0-9]{1,18}(?:\\.[0-9]{1,30})?)(us|ms|s|m|h|d|)");

    private Times() {}

    /**
     * Returns the time of a text such as {@code 500ms}, {@code 1.5s} or {@code 10}. Parts of a nanosecond are dropped. A number
     * without a unit counts seconds.
     *
     * @throws IllegalArgumentException if the text has another form, or the nanoseconds are no {@code long}
     */
    public static Duration parse(String text) {
        Matcher matcher = TEXT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("'" + text + "' is not a time");
        }
        Duration unit =
                switch (matcher.group(2)) {
                    case "us" -> Duration.ofNanos(1_000);
                    case "ms" -> Duration.ofMillis(1);
                    case "m" -> Duration.ofMinutes(1);
                    case "h" -> Duration.ofHours(1);
                    case "d" -> Duration.ofDays(1);
                    default -> Duration.ofSeconds(1);
                };
        BigInteger nanos = new BigDecimal(matcher.group(1))
                .multiply(BigDecimal.valueOf(unit.toNanos()))
                .toBigInteger();
        if (nanos.bitLength() >= Long.SIZE) {
            throw new IllegalArgumentException("'" + text + "' is too long");
        }
        return Duration.ofNanos(nanos.longValue());
    }
}
