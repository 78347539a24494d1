package io.raftkv.kvserver.route;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.pubsub.ChangeNotifier;
import io.raftkv.kvserver.pubsub.PubSub;
import io.raftkv.kvserver.pubsub.TrackedClient;
import io.raftkv.kvserver.pubsub.TrackedClient.Options;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The subcommands of CLIENT for clients with caches: TRACKING, CACHING, GETREDIR and TRACKINGINFO.
 *
 * <p>Threads: the loops of the connections.
 */
final class TrackingCommands {
    /** Each write of a shard is compared with all prefixes. */
    private static final int MAX_PREFIXES = 1_000;
    /** No key is longer than the sum. */
    private static final long MAX_PREFIX_BYTES = 1 << 20;

    private final PubSub pubsub;
    private final ChangeNotifier notifier;

    TrackingCommands(PubSub pubsub, ChangeNotifier notifier) {
        this.pubsub = pubsub;
        this.notifier = notifier;
    }

    private static @Nullable Options optionsOf(RespConnection connection) {
        TrackedClient client = ClientState.of(connection).tracked;
        return client == null ? null : client.options();
    }

    /** The earlier commands of a pipeline keep the options that they were sent with. */
    void tracking(RespConnection connection, byte[][] args, Reply reply) {
        ClientState.of(connection).beginListening(ClientState::mayTrack, reply, () -> change(connection, args, reply));
    }

    private void change(RespConnection connection, byte[][] args, Reply reply) {
        try {
            Options wanted = parse(args);
            boolean isOn = CommandSpec.lowerCase(args[2]).equals("on");
            if (!isOn && !CommandSpec.lowerCase(args[2]).equals("off")) {
                throw new CommandException("ERR syntax error");
            }
            ClientState state = ClientState.of(connection);
            if (isOn && state.spansSlots) {
                throw new CommandException("ERR CLIENT TRACKING does not work after RKV.ACROSS; use a shared database");
            } else if (isOn) {
                track(state, merge(wanted, optionsOf(connection)));
            } else if (state.tracked != null) {
                notifier.track(state.tracked, null);
            }
            state.countTracking(isOn);
            reply.ok();
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    private void track(ClientState state, Options options) throws CommandException {
        PlainClient plain = state.plain;
        if (plain != null) {
            plain.checkRoomForCache();
        }
        if (state.tracked == null) {
            state.tracked = plain == null
                    ? new TrackedClient(state.subscriptions, pubsub::client)
                    : new TrackedClient(state.subscriptions, pubsub::client, plain.usedShards());
        }
        notifier.track(state.tracked, options);
        if (plain != null) {
            plain.use(Objects.requireNonNull(notifier.cacheOf(state.tracked)));
        }
    }

    private Options parse(byte[][] args) throws CommandException {
        long redirect = 0;
        boolean isBroadcast = false;
        boolean optIn = false;
        boolean optOut = false;
        boolean noLoop = false;
        List<byte[]> prefixes = new ArrayList<>();
        for (int i = 3; i < args.length; i++) {
            String option = CommandSpec.lowerCase(args[i]);
            boolean hasValue = i + 1 < args.length;
            if (option.equals("redirect") && hasValue) {
                if (redirect != 0) {
                    throw new CommandException("ERR A client can only redirect to a single other client");
                }
                redirect = Decimal.parse(args[++i]);
                if (pubsub.client(redirect) == null) {
                    throw new CommandException("ERR The client ID you want redirect to does not exist");
                }
            } else if (option.equals("prefix") && hasValue) {
                prefixes.add(args[++i]);
            } else {
                switch (option) {
                    case "bcast" -> isBroadcast = true;
                    case "optin" -> optIn = true;
                    case "optout" -> optOut = true;
                    case "noloop" -> noLoop = true;
                    default -> throw new CommandException("ERR syntax error");
                }
            }
        }
        return new Options(redirect, isBroadcast, optIn, optOut, noLoop, prefixes);
    }

    /** Checks the options, and adds the prefixes that the client has set before. */
    private static Options merge(Options wanted, @Nullable Options before) throws CommandException {
        if (!wanted.isBroadcast() && !wanted.prefixes().isEmpty()) {
            throw new CommandException("ERR PREFIX option requires BCAST mode to be enabled");
        } else if (before != null && before.isBroadcast() != wanted.isBroadcast()) {
            throw new CommandException(
                    "ERR You can't switch BCAST mode on/off before disabling tracking for this client,"
                            + " and then re-enabling it with a different mode.");
        } else if (wanted.isBroadcast() && (wanted.optIn() || wanted.optOut())) {
            throw new CommandException("ERR OPTIN and OPTOUT are not compatible with BCAST");
        } else if (wanted.optIn() && wanted.optOut()) {
            throw new CommandException("ERR You can't specify both OPTIN mode and OPTOUT mode");
        } else if (before != null && (wanted.optIn() && before.optOut() || wanted.optOut() && before.optIn())) {
            throw new CommandException(
                    "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client,"
                            + " and then re-enabling it with a different mode.");
        } else if (!wanted.isBroadcast()) {
            return wanted;
        }
        List<byte[]> old = before == null ? List.of() : before.prefixes();
        List<byte[]> added = wanted.prefixes();
        long bytes = Stream.concat(old.stream(), added.stream())
                .mapToLong(prefix -> prefix.length)
                .sum();
        if (old.size() + added.size() > MAX_PREFIXES || bytes > MAX_PREFIX_BYTES) {
            throw new CommandException("ERR a client can have at most " + MAX_PREFIXES + " prefixes with "
                    + MAX_PREFIX_BYTES + " bytes together");
        }
        for (int i = 0; i < added.size(); i++) {
            checkOverlap(added.get(i), old, "an existing prefix");
            checkOverlap(added.get(i), added.subList(i + 1, added.size()), "another provided prefix");
        }
        List<byte[]> all = Stream.concat(old.stream(), added.stream()).toList();
        return new Options(
                wanted.redirect(), true, false, false, wanted.noLoop(), all.isEmpty() ? List.of(new byte[0]) : all);
    }

    private static void checkOverlap(byte[] prefix, List<byte[]> others, String which) throws CommandException {
        for (byte[] other : others) {
            int length = Math.min(prefix.length, other.length);
            if (Arrays.equals(prefix, 0, length, other, 0, length)) {
                throw new CommandException("ERR Prefix '" + text(prefix) + "' overlaps with " + which + " '"
                        + text(other) + "'. Prefixes for a single client must not overlap.");
            }
        }
    }

    private static String text(byte[] arg) {
        return new String(arg, StandardCharsets.UTF_8);
    }

    void caching(RespConnection connection, byte[][] args, Reply reply) {
        String word = CommandSpec.lowerCase(args[2]);
        Options options = optionsOf(connection);
        TrackedClient client = ClientState.of(connection).tracked;
        if (options == null || client == null) {
            reply.error(
                    "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode"
                            + " enabled");
        } else if (word.equals("yes") && !options.optIn()) {
            reply.error("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
        } else if (word.equals("no") && !options.optOut()) {
            reply.error("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
        } else if (word.equals("yes") || word.equals("no")) {
            client.setCaching(true);
            reply.ok();
        } else {
            reply.error("ERR syntax error");
        }
    }

    void redirection(RespConnection connection, byte[][] args, Reply reply) {
        Options options = optionsOf(connection);
        reply.integer(options == null ? -1 : options.redirect());
    }

    void info(RespConnection connection, byte[][] args, Reply reply) {
        TrackedClient client = ClientState.of(connection).tracked;
        Options options = optionsOf(connection);
        List<RespValue> flags = new ArrayList<>();
        if (client == null || options == null) {
            flags.add(RespValue.bulk("off"));
        } else {
            flags.add(RespValue.bulk("on"));
            add(flags, options.isBroadcast(), "bcast");
            add(flags, options.optIn(), "optin");
            add(flags, options.optIn() && client.isCaching(), "caching-yes");
            add(flags, options.optOut(), "optout");
            add(flags, options.optOut() && client.isCaching(), "caching-no");
            add(flags, options.noLoop(), "noloop");
            add(flags, client.hasBrokenRedirect(), "broken_redirect");
        }
        reply.send(new RespValue.MapValue(List.of(
                RespValue.bulk("flags"),
                new RespValue.SetValue(flags),
                RespValue.bulk("redirect"),
                RespValue.integer(options == null ? -1 : options.redirect()),
                RespValue.bulk("prefixes"),
                RespValue.array(
                        options == null
                                ? List.of()
                                : options.prefixes().stream()
                                        .map(RespValue::bulk)
                                        .toList()))));
    }

    private static void add(List<RespValue> flags, boolean isSet, String name) {
        if (isSet) {
            flags.add(RespValue.bulk(name));
        }
    }
}
