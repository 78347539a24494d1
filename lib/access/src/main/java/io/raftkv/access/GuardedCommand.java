package io.raftkv.access;

import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A command or subcommand to which rules can refer, and what it does with keys and channels.
 *
 * <p>Threads: immutable.
 */
final class GuardedCommand {
    /** Which arguments are channels. */
    private enum Channels {
        NONE,
        FIRST,
        ALL,
        PATTERNS
    }

    /** These commands keep a write from running twice. The write needs a right of its own. */
    private static final Set<String> EXACTLY_ONCE = Set.of("rkv.mark", "rkv.once", "rkv.session");

    /** They return keys that the request does not name. */
    private static final Set<String> OF_ALL_KEYS = Set.of("rkv.backup", "rkv.bigkeys", "rkv.hotkeys", "sync");

    /** The place of the command in the rights of a user. */
    final int number;

    private final CommandSpec spec;
    private final Set<String> categories;
    private final boolean isPublic;
    private final boolean isInternal;
    private final KeyNeeds needs;
    private final boolean hasKeys;
    private final Channels channels;
    private final DatabaseNeeds databases;

    GuardedCommand(int number, CommandSpec spec, Set<String> categories) {
        this.number = number;
        this.spec = spec;
        this.categories = Set.copyOf(categories);
        isPublic = spec.flags().contains("no_auth");
        isInternal = spec.flags().contains("internal");
        needs = new KeyNeeds(spec);
        // The key of RKV.ONCE and that of RKV.SESSION only say which shard executes the command.
        hasKeys = (spec.finder() != null || spec.firstKey() > 0)
                && spec.details().keySpecs().stream()
                        .noneMatch(keys -> keys.flags().contains("not_key"));
        databases = new DatabaseNeeds(spec.name(), categories, hasKeys);
        channels = switch (spec.name()) {
            case "publish", "spublish" -> Channels.FIRST;
            case "subscribe", "ssubscribe" -> Channels.ALL;
            case "psubscribe" -> Channels.PATTERNS;
            default -> Channels.NONE;
        };
    }

    CommandSpec spec() {
        return spec;
    }

    String name() {
        return spec.name();
    }

    /** Returns the categories, without their {@code @}. */
    Set<String> categories() {
        return categories;
    }

    DatabaseNeeds databases() {
        return databases;
    }

    /** Returns whether clients may send the command before they have authenticated. */
    boolean isPublic() {
        return isPublic;
    }

    /** Returns whether each user may send the command, whatever its rules are. */
    boolean isFree() {
        return isPublic || EXACTLY_ONCE.contains(spec.name());
    }

    /** Returns whether only members of the cluster send the command. */
    boolean isInternal() {
        return isInternal;
    }

    /** Returns why a selector does not allow the keys of a request, or null. */
    @Nullable
    MissingRight checkKeys(Selector selector, byte[][] args) {
        if (OF_ALL_KEYS.contains(spec.name())) {
            return selector.readsAllKeys()
                    ? null
                    : new MissingRight(
                            MissingRight.Reason.ALL_KEYS, 0, spec.name().getBytes(StandardCharsets.UTF_8));
        } else if (!hasKeys) {
            return null;
        } else if (spec.finder() != null) {
            for (int key : spec.keys(args)) {
                if (!selector.allowsKey(args[key], needs.of(key, args))) {
                    return new MissingRight(MissingRight.Reason.KEY, key, args[key]);
                }
            }
            return spec.name().startsWith("sort") ? SortPatterns.check(selector, args) : null;
        }
        int last = spec.lastKey() < 0 ? args.length + spec.lastKey() : spec.lastKey();
        for (int key = spec.firstKey(); key <= last && key < args.length; key += spec.keyStep()) {
            if (!selector.allowsKey(args[key], needs.of(key, args))) {
                return new MissingRight(MissingRight.Reason.KEY, key, args[key]);
            }
        }
        return null;
    }

    /** Returns why a selector does not allow the channels of a request, or null. */
    @Nullable
    MissingRight checkChannels(Selector selector, byte[][] args) {
        if (channels == Channels.NONE) {
            return null;
        }
        int end = channels == Channels.FIRST ? Math.min(2, args.length) : args.length;
        for (int i = 1; i < end; i++) {
            if (!selector.allowsChannel(args[i], channels == Channels.PATTERNS)) {
                return new MissingRight(MissingRight.Reason.CHANNEL, i, args[i]);
            }
        }
        return null;
    }

    /** Returns the missing right to the command itself. */
    MissingRight missingRight() {
        return new MissingRight(MissingRight.Reason.COMMAND, 0, spec.name().getBytes(StandardCharsets.UTF_8));
    }
}
