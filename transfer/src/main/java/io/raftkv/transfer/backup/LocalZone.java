package io.raftkv.transfer.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneRules;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The time zone of this process according to tzset(3), in which {@code date} prints. Java's default zone may be another one: Java inverts
 * the sign of {@code GMT+3}, takes a path or a rule for a fixed offset, and prefers /etc/timezone to /etc/localtime.
 *
 * <p>Threads: immutable.
 *
 * @param id null if no zone of Java is known to be the same
 * @param falseName UTC or GMT, if {@code date} prints this name for another offset; otherwise empty
 */
public record LocalZone(@Nullable ZoneId id, String falseName) {
    private static final LocalZone UTC = new LocalZone(ZoneId.of("UTC"), "");
    private static final LocalZone UNKNOWN = new LocalZone(null, "");

    /** The offset counts westward. Anything behind it describes a summer time. */
    private static final Pattern RULE = Pattern.compile("(?<name>[A-Za-z]{3,}|<[\\w+-]{3,}>)"
            + "(?<sign>[+-]?)(?<hours>\\d\\d?)(?::(?<minutes>\\d\\d?)(?::(?<seconds>\\d\\d?))?)?(?<summer>.*)");

    static LocalZone of(Function<String, @Nullable String> environment) {
        String variable = environment.apply("TZ");
        String name = variable == null ? "/etc/localtime" : variable.replaceFirst("^:", "");
        String folder = Objects.requireNonNullElse(environment.apply("TZDIR"), "");
        try {
            Path file =
                    Path.of(folder.isEmpty() ? "/usr/share/zoneinfo" : folder).resolve(name);
            if (Files.isRegularFile(file)) {
                return ofFile(file.toRealPath());
            }
            return variable == null || name.matches("|(Etc/)?(UTC|GMT)") ? UTC : ofRule(name);
        } catch (IOException | InvalidPathException | DateTimeException unreadable) {
            return UNKNOWN;
        }
    }

    private static LocalZone ofRule(String text) {
        Matcher rule = RULE.matcher(text);
        if (!rule.matches()) {
            return UNKNOWN;
        }
        ZoneOffset offset = offsetOf(rule);
        String name = rule.group("name").replaceAll("[<>]", "");
        return new LocalZone(
                rule.group("summer").isEmpty() ? offset : null,
                name.matches("(?i)UTC|GMT") && !offset.equals(ZoneOffset.UTC) ? name : "");
    }

    private static ZoneOffset offsetOf(Matcher rule) {
        int seconds = 0;
        for (String part : new String[] {"hours", "minutes", "seconds"}) {
            seconds = seconds * 60 + Integer.parseInt(Objects.requireNonNullElse(rule.group(part), "0"));
        }
        return ZoneOffset.ofTotalSeconds(rule.group("sign").equals("-") ? seconds : -seconds);
    }

    /**
     * The path names the zone, unless the file is a copy. But a container may have another zone mounted at that path. So the zone must also
     * fit the last line of the file, which has its present rule (RFC 8536 §3.3).
     */
    private static LocalZone ofFile(Path file) throws IOException {
        String name = file.toString().replaceFirst(".*/zoneinfo[^/]*/(posix/)?", "");
        ZoneId zone = ZoneId.getAvailableZoneIds().contains(name) ? ZoneId.of(name) : ZoneId.systemDefault();
        String content = Files.readString(file, StandardCharsets.ISO_8859_1);
        Matcher rule = RULE.matcher(content.substring(content.lastIndexOf('\n', content.length() - 2) + 1)
                .strip());
        return rule.matches() && fits(zone.getRules(), rule) ? new LocalZone(zone, "") : UNKNOWN;
    }

    private static boolean fits(ZoneRules zone, Matcher rule) {
        Instant now = Instant.now();
        return (rule.group("summer").isEmpty() || zone.nextTransition(now) != null)
                && IntStream.range(0, 4)
                        .mapToObj(quarter -> zone.getOffset(now.plus(Duration.ofDays(91L * quarter))))
                        .anyMatch(offsetOf(rule)::equals);
    }
}
