package io.raftkv.transfer.backup;

import io.raftkv.transfer.text.Units;
import java.math.BigDecimal;
import java.text.Normalizer;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes points in time as people and their logs write them. It refuses a text with two meanings.
 *
 * <p>Threads: immutable.
 *
 * @param present in the local zone, or in UTC if that is not known
 * @param local the zone for times without one
 */
public record Moments(ZonedDateTime present, LocalZone local) {
    private static final String EXAMPLES =
            "write it as '2026-12-29 14:05:30', 14:05, 'yesterday 14:05 UTC', '10 minutes ago', or latest";

    private static final DateTimeFormatter TEXT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS xxx", Locale.ROOT);
    private static final DateTimeFormatter ZONE_NAME = DateTimeFormatter.ofPattern("zzz", Locale.ENGLISH);

    private static final String MONTH =
            "(?<month>jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|sep(?:t|tember)?"
                    + "|oct(?:ober)?|nov(?:ember)?|dec(?:ember)?)";
    private static final String WEEKDAY = "(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? )?";
    private static final String CLOCK =
            "(?<hour>\\d\\d?)(?:(?<colon>[:-])(?<minute>\\d\\d)(?:\\k<colon>(?<second>\\d\\d)"
                    + "(?<fraction>[.,]\\d{1,9})?)?|(?= ?[ap]\\.?m\\b))(?: ?(?<half>[ap])\\.?m\\b\\.?)?";
    private static final String ZONE = "(?: ?(?<zone>[+-]\\d\\d?(?::?\\d\\d)?|[a-z][a-z0-9_/:+-]*))?";
    private static final String TIME = CLOCK + ZONE;
    private static final String THEN = "(?:t|_|:|,? (?:at )?)";

    private static final List<Pattern> FORMS = Stream.of(
                    "(?!\\d+-)" + TIME + " (?<word>today|yesterday)",
                    "(?:(?<word>today|yesterday),? (?:at )?)?(?!\\d+-)" + TIME,
                    WEEKDAY + "(?<year>\\d{4})[-/.](?<month>\\d\\d?)[-/.](?<day>\\d\\d?)" + THEN + TIME,
                    "(?<year>\\d{4})(?<month>\\d\\d)(?<day>\\d\\d)t(?<hour>\\d\\d)(?<minute>\\d\\d)(?<second>\\d\\d)?"
                            + ZONE,
                    "(?<day>\\d\\d?)\\.(?<month>\\d\\d?)\\.(?<year>\\d{4})" + THEN + TIME,
                    WEEKDAY + "(?<day>\\d\\d?)[ /-]" + MONTH + "(?:[ /-](?<year>\\d{4}))?" + THEN + TIME,
                    WEEKDAY + MONTH + " (?<day>\\d\\d?)(?:,? (?<year>\\d{4}))?" + THEN + TIME,
                    WEEKDAY + MONTH + " (?<day>\\d\\d?) " + TIME + " (?<year>\\d{4})")
            .map(form -> Pattern.compile(form, Pattern.CASE_INSENSITIVE))
            .toList();

    private static final Pattern AGO = Pattern.compile("(?:now ?)?- ?(.+)|(.+) ago", Pattern.CASE_INSENSITIVE);
    private static final Pattern AMOUNT = Pattern.compile("(\\d{1,9}(?:\\.\\d{1,9})?|an? ) ?([a-z]+),? ?(?:and )?");

    Moments(Instant present, LocalZone local) {
        this(present.atZone(Objects.requireNonNullElse(local.id(), ZoneId.of("UTC"))), local);
    }

    public static Moments now() {
        return new Moments(Instant.now(), LocalZone.of(System::getenv));
    }

    /** Returns a text that {@link #parse} reads in any zone. */
    public String text(long timeMs) {
        return TEXT.format(Instant.ofEpochMilli(timeMs).atZone(present.getZone()));
    }

    /** Returns the time with the name of its zone, and its distance from the present. */
    String describe(long timeMs) {
        long agoMs = present.toInstant().toEpochMilli() - timeMs;
        String distance = Units.age(Math.abs(agoMs) / 1e3);
        return text(timeMs) + " (" + present.getZone() + ", " + (agoMs < 0 ? "in " + distance : distance + " ago")
                + ")";
    }

    /** Returns the time in ms since 1970. Throws an {@link IllegalArgumentException} that names the remedy. */
    long parse(String typed) {
        String text = Normalizer.normalize(typed, Normalizer.Form.NFKC)
                .replaceAll("[\\u2010-\\u2015\\u2212]", "-")
                .replaceFirst(
                        "(\\d ?(?:GMT)?[+-]\\d\\d:?\\d\\d) ?(?:[(\\[].*[)\\]]|[A-Z]{3,5})\\s*$",
                        "$1") // The offset counts, not the name behind it.
                .replaceAll("[()\\[\\]\"']", " ")
                .replaceAll("\\s+", " ")
                .strip();
        try {
            return instant(text).toEpochMilli();
        } catch (DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException("--at '" + typed + "': " + e.getMessage(), e);
        }
    }

    private Instant instant(String text) {
        Matcher ago = AGO.matcher(text);
        Duration distance = ago.matches() ? duration(Objects.requireNonNullElse(ago.group(1), ago.group(2))) : null;
        if (text.equalsIgnoreCase("now")) {
            return present.toInstant();
        } else if (distance != null) {
            return present.toInstant().minus(distance);
        } else if (text.matches("@?\\d{10}(\\.\\d+)?")) {
            return Instant.ofEpochMilli(
                    new BigDecimal(text.replace("@", "")).movePointRight(3).longValue());
        } else if (text.matches("@?\\d{13}")) {
            return Instant.ofEpochMilli(Long.parseLong(text.replace("@", "")));
        }
        for (Pattern form : FORMS) {
            Matcher parts = form.matcher(text);
            if (parts.matches()) {
                return instant(new Parts(parts));
            }
        }
        throw new DateTimeException(whyUnknown(text) + "; " + EXAMPLES);
    }

    private static String whyUnknown(String text) {
        if (text.matches("\\d\\d?[/-]\\d\\d?[/-]\\d{2,4}\\b.*")) {
            return "the order of day and month is not certain";
        }
        return text.matches("(?i)today|yesterday|\\d{4}-\\d\\d?-\\d\\d?")
                ? "the time of the day is missing"
                : "this is no time";
    }

    /** The groups of one of the {@link #FORMS}. */
    private record Parts(Matcher matcher) {
        /** Returns an empty text if the group is missing. */
        String text(String name) {
            return matcher.pattern().pattern().contains("<" + name + ">")
                    ? Objects.toString(matcher.group(name), "")
                    : "";
        }

        int number(String name) {
            return text(name).isEmpty() ? 0 : Integer.parseInt(text(name));
        }
    }

    private Instant instant(Parts parts) {
        String name = parts.text("zone");
        ZoneId named = zone(name);
        if (named == null && local.id() == null) {
            throw new DateTimeException("the local zone, from TZ or /etc/localtime, is not certain; add an offset as"
                    + " 'date +%z' prints it, or set TZ to a name such as Europe/Berlin");
        } else if (!name.isEmpty() && name.equalsIgnoreCase(local.falseName())) {
            throw new DateTimeException(
                    "TZ gives the name " + name + " to another zone; write an offset such as +00:00");
        }
        ZoneId zone = named == null ? present.getZone() : named;
        LocalDateTime shown =
                date(parts, present.withZoneSameInstant(zone).toLocalDate()).atTime(clock(parts));
        List<ZoneOffset> offsets = zone.getRules().getValidOffsets(shown);
        if (offsets.isEmpty()) {
            throw new DateTimeException("the clocks of " + zone + " have skipped this time");
        }
        // An abbreviation such as CST stands for several zones. So only those of the own zone count.
        List<ZonedDateTime> meant = offsets.stream()
                .map(offset -> ZonedDateTime.ofStrict(shown, offset, zone))
                .filter(time -> named != null
                        || name.isEmpty()
                        || ZONE_NAME.format(time).equalsIgnoreCase(name))
                .toList();
        if (meant.isEmpty()) {
            throw new DateTimeException("the zone " + name + " is not certain; write UTC, +01:00 or Europe/Berlin");
        } else if (meant.size() > 1) {
            throw new DateTimeException("the clocks of " + zone + " have shown this time twice; add " + offsets.get(0)
                    + " or " + offsets.get(1));
        }
        return meant.get(0).toInstant();
    }

    private static @Nullable ZoneId zone(String name) {
        String upper = name.toUpperCase(Locale.ROOT);
        if (upper.matches("Z|UTC|GMT|(UTC|GMT)?[+-][\\d:]+")) {
            return ZoneId.of(upper.replaceFirst("([+-])(\\d)(?=:|$)", "$10$2"));
        }
        return ZoneId.getAvailableZoneIds().stream()
                .filter(id -> id.contains("/") && id.equalsIgnoreCase(name))
                .findFirst()
                .map(ZoneId::of)
                .orElse(null);
    }

    private static LocalDate date(Parts parts, LocalDate today) {
        String month = parts.text("month").toLowerCase(Locale.ROOT);
        if (month.isEmpty()) {
            return parts.text("word").equalsIgnoreCase("yesterday") ? today.minusDays(1) : today;
        }
        int number = month.matches("\\d+")
                ? parts.number("month")
                : "janfebmaraprmayjunjulaugsepoctnovdec".indexOf(month.substring(0, 3)) / 3 + 1;
        int year = today.getYear() - (number > today.getMonthValue() ? 1 : 0);
        return LocalDate.of(parts.text("year").isEmpty() ? year : parts.number("year"), number, parts.number("day"));
    }

    private static LocalTime clock(Parts parts) {
        int hour = parts.number("hour");
        String half = parts.text("half");
        if (!half.isEmpty()) {
            if (hour < 1 || hour > 12) {
                throw new DateTimeException("hours with am or pm are 1 to 12");
            }
            hour = hour % 12 + (half.equalsIgnoreCase("p") ? 12 : 0);
        }
        String nanos = (parts.text("fraction") + "0".repeat(10)).substring(1, 10);
        return LocalTime.of(hour, parts.number("minute"), parts.number("second"), Integer.parseInt(nanos));
    }

    /** Reads such as {@code 1h30m} or {@code 2 days}. Returns null for another text. */
    public static @Nullable Duration duration(String typed) {
        // 1M might be meant as a month.
        String text = typed.matches(".*\\d ?M\\b.*") ? "" : typed.strip().toLowerCase(Locale.ROOT);
        Matcher amount = AMOUNT.matcher(text);
        double ms = 0;
        for (int at = 0; at < text.length(); at = amount.end()) {
            ChronoUnit unit = amount.region(at, text.length()).lookingAt() ? unit(amount.group(2)) : null;
            if (unit == null) {
                return null;
            }
            ms += (amount.group(1).startsWith("a") ? 1 : Double.parseDouble(amount.group(1)))
                    * unit.getDuration().toMillis();
        }
        return text.isEmpty() ? null : Duration.ofMillis(Math.round(ms));
    }

    private static @Nullable ChronoUnit unit(String word) {
        return switch (word) {
            case "ms" -> ChronoUnit.MILLIS;
            case "s", "sec", "secs", "second", "seconds" -> ChronoUnit.SECONDS;
            case "m", "min", "mins", "minute", "minutes" -> ChronoUnit.MINUTES;
            case "h", "hr", "hrs", "hour", "hours" -> ChronoUnit.HOURS;
            case "d", "day", "days" -> ChronoUnit.DAYS;
            case "w", "week", "weeks" -> ChronoUnit.WEEKS;
            default -> null;
        };
    }
}
