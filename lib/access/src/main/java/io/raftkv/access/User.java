package io.raftkv.access;

import io.raftkv.protocol.Feature;
import io.raftkv.protocol.UserLines;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.ConnectionUser;
import io.raftkv.resp.Credentials;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A user with passwords and rights, as in Redis. The rights to databases are those of Valkey.
 *
 * <pre>{@code
 * User alice = User.named("alice").with(List.of("on", ">secret", "~app:*", "+@read"));
 * String line = alice.line(); // alice on #2bb8... ~app:* resetchannels -@all +@read
 * User same = User.parse(line);
 * }</pre>
 *
 * <p>Threads: immutable.
 */
public final class User implements ConnectionUser {
    /** The name of the user of clients that do not name one. */
    public static final String DEFAULT_NAME = Credentials.DEFAULT_USER;

    /** The user of clients that do not authenticate, until an administrator changes it: it may do everything. */
    public static final User DEFAULT = parse("default on nopass ~* &* +@all");

    /** In place of the selected database, if the request does not come from a connection that has one. */
    public static final int NO_DATABASE = -1;

    /** The rules of all users are in the memory of each server. */
    private static final int MAX_LINE_CHARS = 64 * 1024;

    private final String name;
    private final long created;
    private final Settings settings;
    private final Set<String> hashes;
    /** The first has the rules outside of parentheses. */
    private final List<Selector> selectors;

    private final boolean isUnrestricted;

    /** How a user authenticates. {@code sanitizes} is null until a rule sets it. It has no effect, because RESTORE checks all values. */
    private record Settings(
            boolean isOn, boolean needsNoPassword, @Nullable Boolean sanitizes) {
        List<String> words() {
            List<String> words = new ArrayList<>();
            words.add(isOn ? "on" : "off");
            if (needsNoPassword) {
                words.add("nopass");
            }
            if (sanitizes != null) {
                words.add(sanitizes ? "sanitize-payload" : "skip-sanitize-payload");
            }
            return words;
        }
    }

    private User(String name, long created, Settings settings, Set<String> hashes, List<Selector> selectors) {
        this.name = name;
        this.created = created;
        this.settings = settings;
        this.hashes = hashes;
        this.selectors = List.copyOf(selectors);
        isUnrestricted = selectors.stream().anyMatch(Selector::isUnrestricted);
    }

    /**
     * Returns a new user, who cannot authenticate and has no rights.
     *
     * @throws RuleException if the name contains spaces
     */
    public static User named(String name) {
        if (name.isEmpty()) {
            throw new RuleException("Usernames can't be empty");
        } else if (SelectorRules.hasSpaces(name)) {
            throw new RuleException("Usernames can't contain spaces or null characters");
        }
        return new User(name, 0, new Settings(false, false, null), Set.of(), List.of(new SelectorRules().build()));
    }

    /**
     * Returns the user of a {@link #line}. Rules for commands and categories that only a later release has are kept, and allow nothing.
     *
     * @throws RuleException if the text is not a line
     */
    public static User parse(String line) {
        List<String> words = List.of(line.strip().split(" +"));
        return named(words.get(0)).with(words.subList(1, words.size()), true);
    }

    /**
     * Returns the rules that the arguments of ACL SETUSER contain. Passwords become hashes, so that no other part of the program sees them.
     *
     * @param from index of the first rule
     */
    public static List<String> rules(byte[][] args, int from) {
        List<String> rules = new ArrayList<>();
        for (int i = from; i < args.length; i++) {
            String rule = new String(args[i], StandardCharsets.UTF_8);
            if (rule.startsWith(">") || rule.startsWith("<")) {
                byte[] password = Arrays.copyOfRange(args[i], 1, args[i].length);
                rule = (rule.startsWith(">") ? "#" : "!") + Passwords.hash(password);
            }
            rules.add(rule);
        }
        return rules;
    }

    /**
     * Returns this user with further rules, as ACL SETUSER applies them.
     *
     * @throws RuleException with the error text of Redis, if a rule is not valid
     */
    public User with(List<String> rules) {
        if (rules.stream().mapToLong(String::length).sum() > MAX_LINE_CHARS) {
            throw tooLong();
        }
        User changed = with(rules, false);
        // A pattern with a parenthesis can look like the end of a selector. All servers read the line later.
        if (!parse(changed.line()).line().equals(changed.line())) {
            throw new RuleException("the patterns of a selector must not begin or end with a parenthesis");
        }
        return changed;
    }

    private User with(List<String> rules, boolean keepsUnknown) {
        Editor editor = new Editor(this, keepsUnknown);
        SelectorRules.joinParentheses(rules).forEach(editor::apply);
        User changed = editor.build();
        if (!keepsUnknown && changed.line().length() > MAX_LINE_CHARS) {
            throw tooLong();
        }
        return changed;
    }

    private static RuleException tooLong() {
        return new RuleException("the rules of a user can have " + MAX_LINE_CHARS + " characters");
    }

    @Override
    public String name() {
        return name;
    }

    /** Returns the same rules for a user that was created in this version, see {@link UserLines#created}. */
    User createdIn(long version) {
        return new User(name, version, settings, hashes, selectors);
    }

    long created() {
        return created;
    }

    /** Returns the name and all rules, in the form of ACL LIST. The line contains the hashes of the passwords. */
    public String line() {
        StringBuilder line = new StringBuilder(name);
        settings.words().forEach(word -> line.append(' ').append(word));
        hashes.forEach(hash -> line.append(" #").append(hash));
        line.append(' ').append(selectors.get(0));
        for (Selector selector : selectors.subList(1, selectors.size())) {
            line.append(" (").append(selector).append(')');
        }
        return line.toString();
    }

    /**
     * Returns a line with the same rights to some commands. It names each command instead of its category, so that it has the same effect in
     * all releases. It contains no passwords.
     *
     * @param forbidsOthers whether the line must forbid all other commands. Otherwise it has the shorter form
     */
    public String line(Collection<CommandSpec> commands, boolean forbidsOthers) {
        List<GuardedCommand> guarded = CommandCatalog.instance().all(commands);
        StringBuilder line = new StringBuilder(name);
        line.append(' ').append(selectors.get(0).line(guarded, forbidsOthers));
        for (Selector selector : selectors.subList(1, selectors.size())) {
            line.append(" (").append(selector.line(guarded, forbidsOthers)).append(')');
        }
        return line.toString();
    }

    /** Returns the feature level that all servers need to read {@link #line}. */
    public int level() {
        return selectors.stream().allMatch(selector -> selector.databaseRules().isEmpty())
                ? Feature.USERS.level()
                : Feature.DATABASE_RIGHTS.level();
    }

    /** Returns this user as ACL LIST and GETUSER show it. Redis names the default for payloads there. */
    User shown() {
        return settings.sanitizes != null
                ? this
                : new User(
                        name, created, new Settings(settings.isOn, settings.needsNoPassword, true), hashes, selectors);
    }

    /** Returns whether a client may authenticate as this user. */
    public boolean isOn() {
        return settings.isOn;
    }

    /** Returns whether each password is correct, so that clients need none. */
    public boolean needsNoPassword() {
        return settings.needsNoPassword;
    }

    /** Returns whether each client can be this user. */
    public boolean isOpen() {
        return settings.isOn && settings.needsNoPassword;
    }

    /** Returns whether a client with this password is this user. */
    public boolean accepts(byte[] password) {
        if (!settings.isOn || settings.needsNoPassword) {
            return settings.isOn;
        }
        String hash = Passwords.hash(password);
        boolean isCorrect = false;
        for (String known : hashes) {
            isCorrect |= Passwords.areEqual(hash, known);
        }
        return isCorrect;
    }

    /** Returns whether the user may do everything. */
    public boolean isUnrestricted() {
        return isUnrestricted;
    }

    /**
     * Returns why this user may not execute a request, or null.
     *
     * @param args the name and the arguments
     * @param database the selected one, as clients name it, or {@link #NO_DATABASE}
     */
    public @Nullable MissingRight check(CommandSpec command, byte[][] args, int database) {
        if (isUnrestricted) {
            return null;
        }
        CommandSpec subcommand = command.find(args);
        return check(CommandCatalog.instance().of(subcommand == null ? command : subcommand), args, database);
    }

    /** Returns whether the user may send a command that has neither keys nor channels. */
    public boolean maySend(CommandSpec command) {
        return isUnrestricted
                || check(command, new byte[][] {command.name().getBytes(StandardCharsets.UTF_8)}, NO_DATABASE) == null;
    }

    /** Like the other {@code check}, without a look-up. */
    @Nullable
    MissingRight check(GuardedCommand command, byte[][] args, int database) {
        if (isUnrestricted) {
            return null;
        } else if (command.isInternal()) {
            return command.missingRight();
        }
        MissingRight relevant = null;
        for (Selector selector : selectors) {
            MissingRight missing = selector.check(command, args, database);
            if (missing == null) {
                return null;
            } else if (relevant == null || missing.isMoreRelevantThan(relevant)) {
                relevant = missing;
            }
        }
        return relevant;
    }

    /**
     * Returns whether the user may receive the messages of a channel.
     *
     * @param isPattern whether {@code channel} is a pattern, as in PSUBSCRIBE
     */
    public boolean mayReceive(byte[] channel, boolean isPattern) {
        return isUnrestricted || selectors.stream().anyMatch(selector -> selector.allowsChannel(channel, isPattern));
    }

    /**
     * Returns whether a command without keys may show this user the value of a key.
     *
     * @param key null for a fact about the whole database
     */
    public boolean mayRead(CommandSpec command, int database, byte @Nullable [] key) {
        GuardedCommand guarded = CommandCatalog.instance().of(command);
        return selectors.stream().anyMatch(selector -> selector.allowsReading(guarded, database, key));
    }

    /** Returns the words of the first part of a line, such as {@code on} and {@code nopass}. */
    List<String> settings() {
        return settings.words();
    }

    Set<String> hashes() {
        return hashes;
    }

    List<Selector> selectors() {
        return selectors;
    }

    /** Returns only the name, because this text may get into a log. */
    @Override
    public String toString() {
        return "user " + name;
    }

    /** Applies rules to a copy of a user. */
    private static final class Editor {
        private static final String BAD_HASH =
                "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters";

        private final String name;
        private final long created;
        private final boolean keepsUnknown;
        private final Set<String> hashes;
        private final List<Selector> others;
        private SelectorRules root;
        private boolean isOn;
        private boolean needsNoPassword;
        private @Nullable Boolean sanitizes;

        Editor(User user, boolean keepsUnknown) {
            this.keepsUnknown = keepsUnknown;
            name = user.name;
            created = user.created;
            hashes = new LinkedHashSet<>(user.hashes);
            root = user.selectors.get(0).edit();
            others = new ArrayList<>(user.selectors.subList(1, user.selectors.size()));
            isOn = user.settings.isOn;
            needsNoPassword = user.settings.needsNoPassword;
            sanitizes = user.settings.sanitizes;
        }

        User build() {
            List<Selector> selectors = new ArrayList<>(List.of(root.build()));
            selectors.addAll(others);
            return new User(name, created, new Settings(isOn, needsNoPassword, sanitizes), hashes, selectors);
        }

        void apply(String rule) {
            if (rule.isEmpty()) {
                return;
            }
            switch (rule.toLowerCase(Locale.ROOT)) {
                case "on" -> isOn = true;
                case "off" -> isOn = false;
                case "sanitize-payload" -> sanitizes = true;
                case "skip-sanitize-payload" -> sanitizes = false;
                case "nopass" -> resetPasswords(true);
                case "resetpass" -> resetPasswords(false);
                case "clearselectors" -> others.clear();
                case "reset" -> reset();
                default -> {
                    String error = applyOther(rule);
                    if (error != null) {
                        throw RuleException.of(rule, error);
                    }
                }
            }
        }

        private void resetPasswords(boolean areNotNeeded) {
            needsNoPassword = areNotNeeded;
            hashes.clear();
        }

        private void reset() {
            resetPasswords(false);
            isOn = false;
            sanitizes = true;
            others.clear();
            root = new SelectorRules();
        }

        private @Nullable String applyOther(String rule) {
            String rest = rule.substring(1);
            return switch (rule.charAt(0)) {
                case '>' -> addHash(Passwords.hash(rest.getBytes(StandardCharsets.UTF_8)));
                case '#' -> addHash(rest);
                case '<' -> removeHash(Passwords.hash(rest.getBytes(StandardCharsets.UTF_8)));
                case '!' -> removeHash(rest);
                case '(' ->
                    rule.endsWith(")")
                            ? addSelector(rule.substring(1, rule.length() - 1))
                            : root.apply(rule, keepsUnknown);
                default -> root.apply(rule, keepsUnknown);
            };
        }

        private @Nullable String addHash(String hash) {
            if (!Passwords.isHash(hash)) {
                return BAD_HASH;
            }
            hashes.add(hash);
            needsNoPassword = false;
            return null;
        }

        private @Nullable String removeHash(String hash) {
            if (!Passwords.isHash(hash)) {
                return BAD_HASH;
            }
            return hashes.remove(hash) ? null : "The password you are trying to remove from the user does not exist";
        }

        private @Nullable String addSelector(String rules) {
            SelectorRules selector = new SelectorRules();
            for (String rule : rules.strip().split("\\s+")) {
                String error = rule.isEmpty() ? null : selector.apply(rule, keepsUnknown);
                if (error != null) {
                    return error;
                }
            }
            others.add(selector.build());
            return null;
        }
    }
}
