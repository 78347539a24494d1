package coordinators;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Makes values of 100 bytes. All differ, so that no system can skip a write and a stale read is noticed.
 *
 * <p>Threads: any.
 */
final class Values {
    private static final String PADDING = "x".repeat(100);
    private static final AtomicLong count = new AtomicLong();

    private Values() {}

    static String next() {
        String number = Long.toString(count.incrementAndGet());
        return number + PADDING.substring(number.length());
    }
}
