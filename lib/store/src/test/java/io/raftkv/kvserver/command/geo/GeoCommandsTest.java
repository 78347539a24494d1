package io.raftkv.kvserver.command.geo;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

class GeoCommandsTest {
    private static final int MEMBERS = 3_000;

    private final CommandRunner commands = new CommandRunner();
    private final Random random = new Random(1);

    /** Compares searches in cells with a look at all members. The other tests compare with Redis, but on few members. */
    @Test
    void aSearchFindsAllMembersInTheArea() {
        List<GeoPoint> points = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            String longitude = decimal(random.nextInt(3) == 0 ? 180 : 20);
            String latitude = decimal(random.nextInt(3) == 0 ? 85 : 20);
            commands.run("geoadd", "k", longitude, latitude, "m" + i);
            List<String> stored =
                    commands.run("geopos", "k", "m" + i).asList().get(0).asList(RespValue::asText);
            points.add(new GeoPoint(Double.parseDouble(stored.get(0)), Double.parseDouble(stored.get(1))));
            assertThat(points.get(i)
                            .distance(new GeoPoint(Double.parseDouble(longitude), Double.parseDouble(latitude))))
                    .isLessThan(1);
        }
        for (int i = 0; i < 300; i++) {
            GeoPoint center = points.get(random.nextInt(MEMBERS));
            int radius = 1 + random.nextInt(1 << random.nextInt(22));
            List<String> found = commands.run(
                            "georadius_ro",
                            "k",
                            Double.toString(center.longitude()),
                            Double.toString(center.latitude()),
                            Integer.toString(radius),
                            "m")
                    .asList(RespValue::asText);
            List<String> expected = new ArrayList<>();
            for (int j = 0; j < MEMBERS; j++) {
                if (center.distance(points.get(j)) <= radius) {
                    expected.add("m" + j);
                }
            }
            assertThat(found).as("%s %d", center, radius).containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    private String decimal(int most) {
        return String.format(Locale.ROOT, "%.6f", (2 * random.nextDouble() - 1) * most);
    }
}
