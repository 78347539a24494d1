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
        COMMAND("this user has no permissions to run the '%s' command", "run this command or subcommand"),
        ALL_KEYS(
                "the '%s' command returns any keys, so its user needs the right to read all of them: %%R~*",
                "read all keys"),
        KEY(
                "this user has no permissions to access one of the keys used as arguments",
                "access at least one of the keys mentioned in the command arguments"),
        CHANNEL(
                "this user has no permissions to access one of the channels used as arguments",
                "publish to the channel mentioned in the command"),
        SORT_BY("BY option of SORT denied due to insufficient ACL permissions.", ""),
        SORT_GET("GET option of SORT denied due to insufficient ACL permissions.", "");

        private final String text;
        private final String inScript;

        Reason(String text, String inScript) {
            this.text = text;
            this.inScript = inScript;
        }

        /** Returns whether the patterns of SORT are refused, which Redis treats as an error of the command itself. */
        boolean isOfSort() {
            return this == SORT_BY || this == SORT_GET;
        }
    }

    /** Returns the error text that the client gets. */
    public String error() {
        return reason.isOfSort() ? "ERR " + reason.text : "NOPERM " + String.format(reason.text, text());
    }

    /** Returns the error text that a script gets. */
    public String scriptError() {
        return "ERR " + (reason.isOfSort() ? reason.text : "The user executing the script can't " + reason.inScript);
    }

    /** Returns the reply of ACL DRYRUN, in ISO 8859-1, because a key may have any bytes. */
    String dryRun() {
        return switch (reason) {
            case COMMAND -> "This user has no permissions to run the '" + text() + "' command";
            case ALL_KEYS -> "This user may not read all keys, as the '" + text() + "' command needs";
            case KEY -> "This user has no permissions to access the '" + text() + "' key";
            case CHANNEL -> "This user has no permissions to access the '" + text() + "' channel";
            case SORT_BY, SORT_GET -> reason.text;
        };
    }

    /** Returns the text before the first NUL byte, as Redis does. */
    private String text() {
        String text = new String(object, StandardCharsets.ISO_8859_1);
        int end = text.indexOf(0);
        return end < 0 ? text : text.substring(0, end);
    }

    /** Returns whether this is a better reason than that of another selector. */
    boolean isMoreRelevantThan(MissingRight other) {
        int order = reason.compareTo(other.reason);
        return order > 0 || order == 0 && position > other.position;
    }
}
