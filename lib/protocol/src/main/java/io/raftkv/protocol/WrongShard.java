package io.raftkv.protocol;

import io.raftkv.resp.RespValue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The error {@code WRONGSHARD shard first last epoch}: the command was not executed, because another shard has these hash slots. Redis clients
 * never receive it.
 *
 * <p>Threads: any; no state.
 */
public final class WrongShard {
    /** The first word of the error. */
    public static final String CODE = "WRONGSHARD";

    /**
     * Stands before the name of a session whose client handles this error. For other clients, servers bring the write to the other shard.
     */
    public static final char HANDLED = '+';

    private static final Pattern FORM = Pattern.compile(CODE + " (\\d{1,5}) (\\d{1,5}) (\\d{1,5}) (\\d{1,18})");

    private WrongShard() {}

    /** Returns the error that names the owner of some slots. */
    public static RespValue of(SlotRange owner) {
        return RespValue.error(
                CODE + " " + owner.shard() + " " + owner.first() + " " + owner.last() + " " + owner.epoch());
    }

    /** Returns what the error names, or null for any other reply. */
    public static @Nullable SlotRange parse(RespValue reply) {
        if (!(reply instanceof RespValue.Error error && error.message().startsWith(CODE))) {
            return null;
        }
        Matcher words = FORM.matcher(error.message());
        if (!words.matches()) {
            return null;
        }
        int first = Integer.parseInt(words.group(2));
        int last = Integer.parseInt(words.group(3));
        return first > last || last >= KeySlot.SLOTS
                ? null
                : new SlotRange(first, last, Integer.parseInt(words.group(1)), Long.parseLong(words.group(4)));
    }
}
