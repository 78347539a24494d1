package io.raftkv.protocol;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;

/** Finds passwords in commands that are shown to operators, or kept in a file. Threads: any. */
public final class PasswordArguments {
    private static final byte[] HIDDEN = "(redacted)".getBytes(StandardCharsets.US_ASCII);

    private PasswordArguments() {}

    /** Returns the arguments of a command, without those that can be passwords. */
    public static byte[][] hide(byte[][] args) {
        return switch (word(args[0])) {
            case "AUTH" -> hide(args, 1);
            case "ACL" -> hide(args, 2);
            case "CONFIG" -> hidePassword(args);
            case "HELLO" -> args.length > 3 ? hide(args, 3) : args; // HELLO 3 AUTH user password
            default -> args;
        };
    }

    /** Returns whether an argument can be a password. */
    public static boolean areIn(byte[][] args) {
        return !Arrays.equals(hide(args), args);
    }

    /** Hides the value of {@code requirepass} in CONFIG SET, and the settings behind it. */
    private static byte[][] hidePassword(byte[][] args) {
        for (int i = 2; i < args.length - 1; i++) {
            if (new String(args[i], StandardCharsets.ISO_8859_1).equalsIgnoreCase("requirepass")) {
                return hide(args, i + 1);
            }
        }
        return args;
    }

    private static byte[][] hide(byte[][] args, int from) {
        byte[][] shown = args.clone();
        for (int i = from; i < args.length; i++) {
            shown[i] = HIDDEN;
        }
        return shown;
    }

    private static String word(byte[] arg) {
        return new String(arg, 0, Math.min(arg.length, 8), StandardCharsets.ISO_8859_1).toUpperCase(Locale.ROOT);
    }
}
