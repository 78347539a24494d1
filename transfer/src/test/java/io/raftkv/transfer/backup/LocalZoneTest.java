package io.raftkv.transfer.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares with the program {@code date} of GNU. */
@Tag("full")
class LocalZoneTest {
    private static final String BERLIN = "/usr/share/zoneinfo/Europe/Berlin";
    private static final List<Instant> WINTER_AND_SUMMER =
            List.of(Instant.parse("2026-01-15T11:00:00Z"), Instant.parse("2026-07-01T10:00:00Z"));

    private static Moments with(String tz) {
        Map<String, String> environment = new HashMap<>();
        environment.put("TZ", tz);
        return new Moments(Instant.now(), LocalZone.of(environment::get));
    }

    private static String date(String tz, Instant time, String format) throws IOException {
        ProcessBuilder date = new ProcessBuilder("date", "-d", "@" + time.getEpochSecond(), format);
        date.environment().compute("TZ", (name, inherited) -> tz);
        return new String(date.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(
            strings = {
                "",
                ":",
                "UTC",
                "UTC0",
                "GMT+3",
                "UTC-5:30",
                "<+03>-3",
                "JST-9",
                "Etc/GMT+3",
                "EST5EDT",
                "CET",
                "Europe/Berlin",
                ":Europe/Berlin",
                BERLIN,
                ":" + BERLIN,
                "Europe/Dublin",
                "Australia/Lord_Howe",
                "Asia/Kolkata",
                ":/etc/localtime"
            })
    void readsTheTimesThatDatePrints(String tz) throws IOException {
        for (Instant time : WINTER_AND_SUMMER) {
            assertThat(with(tz).parse(date(tz, time, "+%F %T"))).isEqualTo(time.toEpochMilli());
            assertThat(with(tz).text(time.toEpochMilli())).isEqualTo(date(tz, time, "+%F %T.000 %:z"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"CET-1CEST,M3.5.0,M10.5.0/3", "PST", "Europe/Nowhere", "europe/berlin", "+03:00"})
    void asksForAnOffsetInAnotherZone(String tz) throws IOException {
        assertNeedsAnOffset(tz, "+%F %T");
    }

    @Test
    void believesNoPathOfAFileWithAnotherZone(@TempDir Path folder) throws IOException {
        Path mounted = Files.createDirectories(folder.resolve("zoneinfo/Etc")).resolve("UTC");
        assertNeedsAnOffset(Files.copy(Path.of(BERLIN), mounted).toString(), "+%F %T");
    }

    @Test
    void refusesGmtAsTheNameOfAnotherOffset() throws IOException {
        assertNeedsAnOffset("GMT+3", "+%F %T %Z");
    }

    private static void assertNeedsAnOffset(String tz, String format) throws IOException {
        Instant time = WINTER_AND_SUMMER.get(1);
        String printed = date(tz, time, format);
        assertThatThrownBy(() -> with(tz).parse(printed)).hasMessageContaining("an offset");
        assertThat(with(tz).parse(date(tz, time, "+%F %T %z"))).isEqualTo(time.toEpochMilli());
        assertThat(with(tz).parse(with(tz).text(time.toEpochMilli()))).isEqualTo(time.toEpochMilli());
    }
}
