package io.raftkv.cli.console;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Hides passwords in the messages of a command. Many messages repeat a wrong argument, and end up in logs and mails.
 *
 * <p>It hides the login and the parameter {@code password} of each URL, and the passwords among the arguments where a message repeats them.
 * It does not hide each occurrence of their text: for a password such as {@code redis}, the gaps would reveal it.
 *
 * <p>Threads: any.
 */
public final class PasswordFilter extends PrintStream {
    private static final String HIDDEN = "(redacted)";

    /** A path has only one of the slashes. The examples of the help have brackets, and stay. */
    private static final Pattern LOGIN_OF_URL = Pattern.compile("(?<=\\w://?)(?!\\[user:)[^\\s/]*(?=@)");

    /** Some clients of Redis take the password from the query of a URL. A quote at its end belongs to the message. */
    private static final Pattern PASSWORD_IN_QUERY = Pattern.compile("(?i)(?<=[?&]password=)[^\\s&]*[^\\s&']");

    /** The login ends at the last {@code @}. It may have a slash only behind its colon, unlike a bucket with its folder. */
    private static final Pattern WITH_LOGIN = Pattern.compile("(?s)(?:-[\\w-]+=)?+(?:\\w+://)?+([^/]*:.+)@.*");

    /** The options of this program and of others, such as redis-cli, whether they exist here or not. */
    private static final Pattern OPTION =
            Pattern.compile("(?is)(?:-a=?|--?[\\w-]*(?:pass|passwd|password|auth|secret)(?:=|$))(.*)");

    /** The rules of ACL SETUSER that add and remove a password. */
    private static final Pattern RULE = Pattern.compile("(?s)[<>](.+)");

    private final PrintStream target;
    /** The longest first, because a password may contain another one. */
    private final List<Password> passwords = new ArrayList<>();

    private record Password(int length, Pattern inContext) {}

    public PasswordFilter(PrintStream target, List<String> arguments) {
        super(target, true, StandardCharsets.UTF_8);
        this.target = target;
        for (int i = 0; i < arguments.size(); i++) {
            Matcher url = WITH_LOGIN.matcher(arguments.get(i));
            Matcher option = OPTION.matcher(arguments.get(i));
            Matcher rule = RULE.matcher(arguments.get(i));
            if (option.matches() && !option.group(1).isEmpty()) {
                add("(?<==|-a)", option.group(1), "");
            } else if (option.matches()
                    && i + 1 < arguments.size()
                    && !arguments.get(i + 1).startsWith("--")) {
                add("(?<=')", arguments.get(i + 1), "(?=')");
            } else if (rule.matches()) {
                add("(?<=[<>])", rule.group(1), "");
            } else if (url.matches()) {
                addLogin(url.group(1));
            }
        }
        passwords.sort(Comparator.comparing(password -> -password.length()));
    }

    /** A message may have the login as a path, or only one piece of what it has read as a list or as a bucket and its folder. */
    private void addLogin(String login) {
        add("", login, "(?=@)");
        add("", login.replaceAll("/+", "/"), "(?=@)");
        Stream.of(login.split("[,/\\s]+"))
                .filter(piece -> !piece.isEmpty())
                .forEach(piece -> add("(?<=['/])", piece, "(?=['@])"));
    }

    private void add(String before, String password, String behind) {
        passwords.add(new Password(password.length(), Pattern.compile(before + Pattern.quote(password) + behind)));
    }

    private String hide(@Nullable Object message) {
        String text = String.valueOf(message);
        for (Password password : passwords) {
            text = password.inContext().matcher(text).replaceAll(HIDDEN);
        }
        text = PASSWORD_IN_QUERY.matcher(text).replaceAll(HIDDEN);
        return LOGIN_OF_URL.matcher(text).replaceAll(HIDDEN);
    }

    @Override
    public void print(@Nullable String text) {
        target.print(hide(text));
    }

    @Override
    public void println(@Nullable String line) {
        target.println(hide(line));
    }

    /** Stack traces use this method. */
    @Override
    public void println(@Nullable Object line) {
        target.println(hide(line));
    }
}
