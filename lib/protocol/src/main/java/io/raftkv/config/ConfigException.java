package io.raftkv.config;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reports a setting that is missing, unknown or not allowed, or a file that cannot be read. The message has the form
 * {@code file:line: key: fault; allowed values}. A command that throws this exception ends with exit code 2.
 *
 * <p>Threads: immutable.
 */
public final class ConfigException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final @Nullable String file;
    private final int line;
    private final @Nullable String key;
    private final String what;

    /**
     * Reports a fault in a file.
     *
     * @param file null if the setting does not come from a file
     * @param line counted from 1; 0 if unknown
     * @param key the setting; null if the fault concerns the whole file
     * @param what the fault, a semicolon, and what is allowed
     */
    public ConfigException(@Nullable Path file, int line, @Nullable String key, String what) {
        this(file == null ? null : file.toString(), line, key, what);
    }

    /**
     * Reports a fault in a setting that does not come from a file.
     *
     * @param what the fault, a semicolon, and what is allowed
     */
    public ConfigException(String key, String what) {
        this((String) null, 0, key, what);
    }

    private ConfigException(@Nullable String file, int line, @Nullable String key, String what) {
        super(text(file, line, key, what));
        this.file = file;
        this.line = line;
        this.key = key;
        this.what = what;
    }

    /** Returns the file as it was named, or null if the setting does not come from a file. */
    public @Nullable String file() {
        return file;
    }

    /** Returns the line, counted from 1, or 0 if it is unknown. */
    public int line() {
        return line;
    }

    /** Returns the name of the setting, or null if the fault concerns the whole file. */
    public @Nullable String key() {
        return key;
    }

    /** Returns the same fault with its place in a file. */
    @Internal
    public ConfigException at(Path place, int number) {
        return new ConfigException(place.toString(), number, key, what);
    }

    /** Returns the same fault with a further remark. */
    ConfigException with(String remark) {
        return new ConfigException(file, line, key, what + "; " + remark);
    }

    /** Returns the same fault under another name, such as the option that set the value. */
    public ConfigException as(String name) {
        return new ConfigException(file, line, name, what);
    }

    private static String text(@Nullable String file, int line, @Nullable String key, String what) {
        StringBuilder text = new StringBuilder();
        if (file != null) {
            text.append(file).append(':');
            text.append(line > 0 ? line + ":" : "").append(' ');
        }
        return text.append(key == null ? "" : key + ": ").append(what).toString();
    }
}
