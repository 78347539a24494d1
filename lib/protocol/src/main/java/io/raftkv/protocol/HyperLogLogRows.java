package io.raftkv.protocol;

import io.raftkv.protocol.CommandRows.Keys;
import io.raftkv.resp.CommandSpec;
import java.util.List;

/** The commands that estimate how many different elements a key has received. */
final class HyperLogLogRows {
    private HyperLogLogRows() {}

    static List<CommandSpec> all() {
        return new CommandRows("hyperloglog")
                .read(
                        "pfcount",
                        -2,
                        Keys.ALL,
                        "Returns how many different elements the keys have received, with an error of 1 %.")
                .write("pfadd", -2, "Adds elements to a HyperLogLog.", "denyoom", "fast")
                .write("pfmerge", -2, Keys.ALL, "Merges HyperLogLogs into the first one.", "denyoom")
                .all();
    }
}
