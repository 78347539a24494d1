package io.raftkv.access;

import java.nio.charset.StandardCharsets;

/**
 * Why a user may not execute a command.
 *
 * @param position of the key or channel among the arguments; 0 if it is the command
 * @param object the name of the command, the key or the channel
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record MissingRight(Reason reason, int position, byte[] object) {
    /** What a user has no right to, in the order of their importance. */
    public enum Reason {
        COMMAND("User %2$s has no permissions to run the '%1$s' command"),
        DATABASE("No permissions to access database"),
        ALL_KEYS("the '%s' command returns any keys, so its user needs the right to read all of them: %%R~*"),
        KEY("No permissions to access a key"),
        CHANNEL("No permissions to access a channel"),
        SORT_BY("BY option of SORT denied due to insufficient ACL permissions."),
        SORT_GET("GET option of SORT denied due to insufficient ACL permissions.");

        private final String text;

        Reason(String text) {
            this.text = text;
        }

        /** Returns whether the patterns of SORT are refused, which Redis treats as an error of the command itself. */
        boolean isOfSort() {
            return this == SORT_BY || this == SORT_GET;
        }
    }

    /** Returns the error text that the client gets. */
    public String error(String user) {
        return (reason.isOfSort() ? "ERR " : "NOPERM ") + String.format(reason.text, text(), user);
    }

    /** Returns the error text that a script gets. */
    public String scriptError(String user) {
        return (reason.isOfSort() ? "ERR " : "ERR ACL failure in script: ") + String.format(reason.text, text(), user);
    }

    /** Returns the reply of ACL DRYRUN, in ISO 8859-1, because a key may have any bytes. */
    String dryRun(String user) {
        String refused = "User " + new String(user.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1)
                + " has no permissions to ";
        return switch (reason) {
            case COMMAND -> refused + "run the '" + text() + "' command";
            case DATABASE -> refused + "access database" + (position == 0 ? "" : " " + text());
            case ALL_KEYS -> refused + "read all keys, as the '" + text() + "' command needs";
            case KEY -> refused + "access the '" + text() + "' key";
            case CHANNEL -> refused + "access the '" + text() + "' channel";
            case SORT_BY, SORT_GET -> reason.text;
        };
    }

    private String text() {
        return new String(object, StandardCharsets.ISO_8859_1);
    }

    /** Returns whether this is a better reason than that of another selector. */
    boolean isMoreRelevantThan(MissingRight other) {
        int order = reason.compareTo(other.reason);
        return order > 0 || order == 0 && position > other.position;
    }
}
