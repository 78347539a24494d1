package io.raftkv.protocol;

import io.raftkv.protocol.CommandRows.Keys;
import io.raftkv.resp.CommandSpec;
import java.util.List;

/** The commands on the bits of strings. */
final class BitmapRows {
    private BitmapRows() {}

    static List<CommandSpec> all() {
        return new CommandRows("bitmap")
                .read("getbit", 3, "Returns a bit of a string.", "fast")
                .read("bitcount", -2, "Returns the number of bits that are set in a string.")
                .read("bitpos", -3, "Returns the position of the first bit with a value.")
                .read("bitfield_ro", -2, "Returns integers from a string.", "fast")
                .write("setbit", 4, "Sets or clears a bit of a string.", "denyoom")
                .write("bitop", -4, Keys.FROM_SECOND, "Combines the bits of strings, and stores the result.", "denyoom")
                .write("bitfield", -2, "Reads and changes integers in a string.", "denyoom")
                .all();
    }
}
