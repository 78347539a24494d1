package io.raftkv.system.pressure;

import io.raftkv.protocol.ChangePage;
import io.raftkv.resp.RespValue;
import java.io.IOException;

/** The {@linkplain User user} that turns the change feed on in a full cluster. Its readers follow, wait, or never read their replies. */
final class FeedReaders {

    private static final int WAITING = 300;
    private static final int STUCK = 20;

    private FeedReaders() {}

    static void addTo(Load load) {
        load.prepare(random -> feed(load, "ON"));
        load.afterwards(random -> load.cluster().eventually("the feed is off", () -> feed(load, "OFF")));
        load.repeat(2, random -> growRecords(load, load.place(random)));
        load.repeat(4, random -> follow(load, load.place(random)));
        load.times(WAITING, random -> load.hold(load.place(random))
                .send("RKV.CHANGES", "$", "DB", 15, "BLOCK", 0)
                .flush());
        load.times(STUCK, random -> {
            Connection connection = load.hold(load.place(random));
            for (int i = 0; i < 100; i++) {
                connection.send("RKV.CHANGES", 0, "COUNT", 1_000_000);
            }
            connection.flush();
        });
    }

    private static RespValue feed(Load load, String subcommand) throws IOException {
        try (Connection connection = new Connection(load.focus())) {
            return connection.require("RKV.FEED", subcommand);
        }
    }

    /** Each record has the whole value, and the command is allowed above {@code maxmemory}. */
    private static void growRecords(Load load, Place place) throws IOException {
        try (Connection connection = load.open(place)) {
            connection.require("SET", place.key("feed"), Writers.value(4_000));
            while (load.isOn()) {
                for (int i = 0; i < 200; i++) {
                    connection.send("PEXPIRE", place.key("feed"), 600_000);
                }
                connection.drain();
            }
        }
    }

    private static void follow(Load load, Place place) throws IOException {
        try (Connection connection = load.open(place).tolerate(ChangePage.COMPACTED)) {
            for (String cursor = ChangePage.OLDEST; load.isOn(); ) {
                cursor = ChangePage.of(connection.require("RKV.CHANGES", cursor, "COUNT", 10_000, "BLOCK", 100))
                        .cursor();
            }
        }
    }
}
