package io.raftkv.resp;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Selects the connections that CLIENT KILL closes. Threads: one at a time. */
final class ClientFilter {
    /** An error text, thrown without a stack trace. */
    static final class BadFilter extends Exception {
        private static final long serialVersionUID = 1;

        BadFilter(String message) {
            super(message, null, false, false);
        }
    }

    private static final Set<String> TYPES = Set.of("normal", "master", "replica", "slave", "pubsub");

    private final Predicate<String> isUser;
    private final Set<Long> ids = new HashSet<>();
    private @Nullable String address;
    private @Nullable String localAddress;
    private @Nullable String type;
    private @Nullable String user;
    private long minAgeSeconds;
    private boolean skipsCaller = true;

    private ClientFilter(Predicate<String> isUser) {
        this.isUser = isUser;
    }

    /** Reads pairs of a filter and its value. */
    static ClientFilter of(byte[][] args, int from, Predicate<String> isUser) throws BadFilter {
        ClientFilter filter = new ClientFilter(isUser);
        for (int i = from; i < args.length; i += 2) {
            if (i + 1 == args.length) {
                throw new BadFilter("ERR syntax error");
            }
            filter.add(text(args[i]).toUpperCase(Locale.ROOT), text(args[i + 1]));
        }
        return filter;
    }

    private void add(String option, String value) throws BadFilter {
        switch (option) {
            case "ID" -> ids.add(positive(value, "ERR client-id should be greater than 0"));
            case "ADDR" -> address = value;
            case "LADDR" -> localAddress = value;
            case "TYPE" -> type = type(value);
            case "USER" -> {
                if (!isUser.test(value)) {
                    throw new BadFilter("ERR No such user '" + value + "'");
                }
                user = value;
            }
            case "MAXAGE" -> minAgeSeconds = positive(value, "ERR maxage is not an integer or out of range");
            case "SKIPME" -> {
                if (!value.equalsIgnoreCase("yes") && !value.equalsIgnoreCase("no")) {
                    throw new BadFilter("ERR syntax error");
                }
                skipsCaller = value.equalsIgnoreCase("yes");
            }
            default -> throw new BadFilter("ERR syntax error");
        }
    }

    /** Returns the type of clients that a word means. */
    static String type(String word) throws BadFilter {
        String lower = word.toLowerCase(Locale.ROOT);
        if (!TYPES.contains(lower)) {
            throw new BadFilter("ERR Unknown client type '" + word + "'");
        }
        return lower;
    }

    /** Returns a number above 0. */
    static long positive(String digits, String error) throws BadFilter {
        if (!digits.matches("0*[1-9]\\d{0,17}")) {
            throw new BadFilter(error);
        }
        return Long.parseLong(digits);
    }

    boolean accepts(RespConnection connection, ClientFields fields, RespConnection caller) {
        return (ids.isEmpty() || ids.contains(connection.id()))
                && (address == null || address.equals(fields.get("addr")))
                && (localAddress == null || localAddress.equals(fields.get("laddr")))
                && (type == null || type.equals(fields.type()))
                && (user == null || user.equals(fields.get("user")))
                && (minAgeSeconds == 0 || Long.parseLong(String.valueOf(fields.get("age"))) >= minAgeSeconds)
                && (!skipsCaller || connection.id() != caller.id());
    }

    private static String text(byte[] arg) {
        return new String(arg, StandardCharsets.UTF_8);
    }
}
