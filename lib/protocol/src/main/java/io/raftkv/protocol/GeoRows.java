package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.OVERWRITE;
import static io.raftkv.protocol.KeyUse.READ;
import static io.raftkv.protocol.KeyUse.UPDATE;

import io.raftkv.protocol.CommandRows.Keys;
import java.util.List;

/** The commands on positions on the earth, which are members of sorted sets. */
final class GeoRows {
    private GeoRows() {}

    static List<KvRow> all() {
        Keys withStore = Keys.found(GeoRows::keysWithStore);
        return new CommandRows("geo")
                .write("geoadd", -5, "Adds members with positions, or changes positions.", "denyoom")
                .uses(UPDATE)
                .event('z', "zadd")
                .read("geodist", -4, "Returns the distance of two members.")
                .read("geohash", -2, "Returns the positions of members as geohashes.")
                .read("geopos", -2, "Returns the longitudes and latitudes of members.")
                .write("georadius", -6, withStore, "Returns or stores members in a circle.", "denyoom", "movablekeys")
                .uses(READ.at(1), OVERWRITE.behind("STORE", 6), OVERWRITE.behind("STOREDIST", 6))
                .eventIfKept('z', "georadiusstore")
                .write(
                        "georadiusbymember",
                        -5,
                        withStore,
                        "Returns or stores members in a circle around a member.",
                        "denyoom",
                        "movablekeys")
                .uses(READ.at(1), OVERWRITE.behind("STORE", 5), OVERWRITE.behind("STOREDIST", 5))
                .eventIfKept('z', "georadiusstore")
                .read("georadius_ro", -6, "Returns members in a circle.")
                .read("georadiusbymember_ro", -5, "Returns members in a circle around a member.")
                .read("geosearch", -7, "Returns members in a circle or a box.")
                .write("geosearchstore", -8, Keys.TWO, "Stores members in a circle or a box.", "denyoom")
                .uses(OVERWRITE.at(1), READ.at(2))
                .eventIfKept('z', "geosearchstore")
                .all();
    }

    /** Returns the source, and the destination of {@code STORE} or {@code STOREDIST}. Of several destinations the last one counts. */
    private static int[] keysWithStore(byte[][] args) {
        int destination = 0;
        for (int i = 5; i + 1 < args.length; i++) {
            if (CommandRows.is(args[i], "store") || CommandRows.is(args[i], "storedist")) {
                destination = ++i;
            }
        }
        return destination == 0 ? new int[] {1} : new int[] {1, destination};
    }
}
