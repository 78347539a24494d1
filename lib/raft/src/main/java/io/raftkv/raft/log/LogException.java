package io.raftkv.raft.log;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The files of a server cannot be used. The message names the place and the remedy. */
public final class LogException extends IOException {
    private static final long serialVersionUID = 1;

    private final String file;
    private final long offset;
    private final boolean isDamage;

    /**
     * @param file the file, or the directory if the problem concerns all of it
     * @param offset where the problem begins in the file, -1 if it concerns the whole file
     */
    public LogException(String file, long offset, String problem, String remedy) {
        this(file, offset, problem, remedy, null);
    }

    private LogException(String file, long offset, String message, boolean isDamage) {
        super(message);
        this.file = file;
        this.offset = offset;
        this.isDamage = isDamage;
    }

    /** As above, with a cause. */
    public LogException(String file, long offset, String problem, String remedy, @Nullable Throwable cause) {
        super(file + (offset < 0 ? "" : " at offset " + offset) + ": " + problem + "; " + remedy, cause);
        this.file = file;
        this.offset = offset;
        this.isDamage = false;
    }

    /** Returns the file, or the directory if the problem concerns all of it. */
    public String file() {
        return file;
    }

    /** Returns the offset where the problem begins, -1 if it concerns the whole file. */
    public long offset() {
        return offset;
    }

    /**
     * Returns whether durable data is lost. False for other problems, such as missing permissions or an unknown format
     * version.
     */
    public boolean isDamage() {
        return isDamage;
    }

    /** Creates an exception for acknowledged data that may be lost. */
    public static LogException damaged(String file, long offset, String problem) {
        return damaged(
                file,
                offset,
                problem,
                "acknowledged data may be lost. The server recovers from its peers if a majority of the other voters is"
                        + " available. Otherwise keep this folder and restore it from a backup");
    }

    /** Creates an exception for durable data that cannot be read any more. */
    static LogException damaged(String file, long offset, String problem, String remedy) {
        String place = file + (offset < 0 ? "" : " at offset " + offset);
        return new LogException(file, offset, place + ": " + problem + "; " + remedy, true);
    }
}
