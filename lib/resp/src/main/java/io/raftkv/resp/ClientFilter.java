package io.raftkv.resp;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Selects connections for CLIENT LIST and CLIENT KILL, by the filters of Redis and those that Valkey adds. Threads: any, after {@link #of}. */
final class ClientFilter {

    /** An error text, thrown without a stack trace. */
    static final class BadFilter extends Exception {
        private static final long serialVersionUID = 1;

        BadFilter(String message) {
            super(message, null, false, false);
        }
    }

    private static final String SYNTAX = "ERR syntax error";
    private static final String NOT = "NOT-";
    private static final String FLAGS = "AbBcdeEIiMNOPrRStTuUx";
    private static final Set<String> TYPES = Set.of("normal", "master", "primary", "replica", "slave", "pubsub");
    private static final Set<String> WITHOUT_OPPOSITE = Set.of("MAXAGE", "IDLE", "SKIPME");
    private static final Pattern NUMBER = Pattern.compile("0|-?[1-9]\\d{0,17}");

    private final byte[][] args;
    private final boolean kills;
    private final Predicate<String> isUser;

    /** By the name of the filter. If a filter is repeated, the last one counts. */
    private final Map<String, Predicate<ClientFields>> conditions = new HashMap<>();

    private final Set<String> ids = new HashSet<>();
    private final Set<String> excludedIds = new HashSet<>();
    private boolean skipsCaller;

    private ClientFilter(byte[][] args, boolean kills, Predicate<String> isUser) {
        this.args = args;
        this.kills = kills;
        this.isUser = isUser;
        this.skipsCaller = kills;
    }

    /** Reads the filters behind the subcommand, each with its value. */
    static ClientFilter of(byte[][] args, boolean kills, Predicate<String> isUser) throws BadFilter {
        ClientFilter filter = new ClientFilter(args, kills, isUser);
        for (int at = 2; at < args.length; ) {
            at = filter.read(at);
        }
        return filter;
    }

    /** Reads one filter. Returns the index of the next one. */
    private int read(int at) throws BadFilter {
        String option = text(at).toUpperCase(Locale.ROOT);
        boolean isOpposite = option.startsWith(NOT);
        String name = isOpposite ? option.substring(NOT.length()) : option;
        if (at + 1 == args.length || isOpposite && WITHOUT_OPPOSITE.contains(name)) {
            throw new BadFilter(SYNTAX);
        }
        String value = text(at + 1);
        if (name.equals("ID")) {
            return readIds(at + 1, isOpposite ? excludedIds : ids);
        } else if (name.equals("SKIPME")) {
            if (!value.equalsIgnoreCase("yes") && !value.equalsIgnoreCase("no")) {
                throw new BadFilter(SYNTAX);
            }
            skipsCaller = value.equalsIgnoreCase("yes");
        } else {
            Predicate<ClientFields> condition = condition(name, value);
            conditions.put(option, isOpposite ? condition.negate() : condition);
        }
        return at + 2;
    }

    private int readIds(int first, Set<String> named) throws BadFilter {
        int at = first;
        do {
            String id = text(at++);
            if (!NUMBER.matcher(id).matches() || kills && Long.parseLong(id) < 1) {
                throw new BadFilter(kills ? "ERR client-id should be greater than 0" : "ERR Invalid client ID");
            }
            named.add(id);
        } while (at < args.length && NUMBER.matcher(text(at)).matches());
        return at;
    }

    private Predicate<ClientFields> condition(String name, String value) throws BadFilter {
        return switch (name) {
            case "ADDR", "LADDR", "NAME", "LIB-NAME", "LIB-VER" -> has(name.toLowerCase(Locale.ROOT), value);
            case "IP" ->
                fields -> fields.get("addr").startsWith((value.contains(":") ? "[" + value + "]" : value) + ":");
            case "MAXAGE" -> atLeast("age", "maxage", value);
            case "IDLE" -> atLeast("idle", "idle", value);
            case "DB" -> has("db", Long.toString(number("DB", value)));
            case "USER" -> {
                if (!isUser.test(value)) {
                    throw new BadFilter("ERR No such user '" + value + "'");
                }
                yield has("user", value);
            }
            case "TYPE" -> {
                if (!TYPES.contains(value.toLowerCase(Locale.ROOT))) {
                    throw new BadFilter("ERR Unknown client type '" + value + "'");
                }
                yield fields -> fields.type().equalsIgnoreCase(value);
            }
            case "FLAGS" -> {
                if (!containsAll(FLAGS, value)) {
                    throw new BadFilter("ERR Unknown flags found in the provided filter: " + value);
                }
                yield fields -> containsAll(fields.flags(), value);
            }
            default -> throw new BadFilter(SYNTAX);
        };
    }

    private static boolean containsAll(String letters, String wanted) {
        return wanted.chars().allMatch(letter -> letters.indexOf(letter) >= 0);
    }

    private static Predicate<ClientFields> has(String field, String value) {
        return fields -> fields.get(field).equals(value);
    }

    private static Predicate<ClientFields> atLeast(String field, String filter, String value) throws BadFilter {
        long seconds = number(filter, value);
        if (seconds < 1) {
            throw new BadFilter("ERR " + filter + " should be greater than 0");
        }
        return fields -> Long.parseLong(fields.get(field)) >= seconds;
    }

    private static long number(String filter, String value) throws BadFilter {
        if (!NUMBER.matcher(value).matches()) {
            throw new BadFilter("ERR " + filter + " is not an integer or out of range");
        }
        return Long.parseLong(value);
    }

    /** Returns whether a connection may be selected, as far as its id decides. */
    boolean mayAccept(RespConnection connection, RespConnection caller) {
        String id = Long.toString(connection.id());
        return (ids.isEmpty() || ids.contains(id))
                && !excludedIds.contains(id)
                && (!skipsCaller || connection.id() != caller.id());
    }

    boolean accepts(ClientFields fields) {
        return conditions.values().stream().allMatch(condition -> condition.test(fields));
    }

    private String text(int index) {
        return new String(args[index], StandardCharsets.UTF_8);
    }
}
