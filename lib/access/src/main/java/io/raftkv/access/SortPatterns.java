package io.raftkv.access;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Checks the options BY and GET of SORT. They read keys whose names depend on the data, so they need the right to read all keys. */
final class SortPatterns {
    private SortPatterns() {}

    static @Nullable MissingRight check(Selector selector, byte[][] args) {
        if (selector.readsAllKeys()) {
            return null;
        }
        for (int i = 2; i + 1 < args.length; i++) {
            String option = args[i].length > 5 ? "" : new String(args[i], StandardCharsets.ISO_8859_1);
            if (option.equalsIgnoreCase("by")) {
                i++;
                if (new String(args[i], StandardCharsets.ISO_8859_1).contains("*")) {
                    return new MissingRight(MissingRight.Reason.SORT_BY, i, args[i]);
                }
            } else if (option.equalsIgnoreCase("get")) {
                return new MissingRight(MissingRight.Reason.SORT_GET, i + 1, args[i + 1]);
            } else if (option.equalsIgnoreCase("store")) {
                i++;
            } else if (option.equalsIgnoreCase("limit")) {
                i += 2;
            }
        }
        return null;
    }
}
