package io.raftkv.cli.console;

/** The exit codes of the process. */
public final class ExitCode {
    /** The command succeeded. */
    public static final int OK = 0;
    /** The command, or one of its lines, failed. */
    public static final int FAILED = 1;
    /** The command line or a configuration file has an error. */
    public static final int USAGE = 2;

    /** The reply to a yes-or-no question is unknown. For such commands, 1 means "no". */
    public static final int UNKNOWN = 3;

    private ExitCode() {}

    public static int of(boolean hasSucceeded) {
        return hasSucceeded ? OK : FAILED;
    }
}
