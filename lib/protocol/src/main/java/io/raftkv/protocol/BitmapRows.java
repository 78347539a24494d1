package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.BY_OPTIONS;
import static io.raftkv.protocol.KeyUse.OVERWRITE;
import static io.raftkv.protocol.KeyUse.READ;
import static io.raftkv.protocol.KeyUse.READ_AND_UPDATE;

import io.raftkv.protocol.CommandRows.Keys;
import java.util.List;

/** The commands on the bits of strings. */
final class BitmapRows {
    private BitmapRows() {}

    static List<KvRow> all() {
        return new CommandRows("bitmap")
                .read("getbit", 3, "Returns a bit of a string.", "fast")
                .read("bitcount", -2, "Returns the number of bits that are set in a string.")
                .read("bitpos", -3, "Returns the position of the first bit with a value.")
                .read("bitfield_ro", -2, "Returns integers from a string.", "fast")
                .write("setbit", 4, "Sets or clears a bit of a string.", "denyoom")
                .uses(READ_AND_UPDATE)
                .event('$', "setbit")
                .write("bitop", -4, Keys.FROM_SECOND, "Combines the bits of strings, and stores the result.", "denyoom")
                .uses(OVERWRITE.at(2), READ.from(3))
                .eventIfKept('$', "set")
                .write("bitfield", -2, "Reads and changes integers in a string.", "denyoom")
                .uses(BY_OPTIONS)
                .event('$', "setbit")
                .all();
    }
}
