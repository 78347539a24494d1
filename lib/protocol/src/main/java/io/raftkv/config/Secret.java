package io.raftkv.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A password in a setting. It stands in files or in the environment, never on a command line, where all users of the machine can see it.
 * No text that is made from a configuration contains it.
 *
 * <p>Threads: immutable.
 */
public final class Secret {
    /** No password. */
    public static final Secret NONE = new Secret("");

    private final String value;

    private Secret(String value) {
        this.value = value;
    }

    /** Returns a secret with this value; {@link #NONE} if it is empty. */
    public static Secret of(String value) {
        return value.isEmpty() ? NONE : new Secret(value);
    }

    /**
     * Returns the password of a process. The environment counts before the file, and the file before the setting.
     *
     * @param name of the setting, which ends with {@code -file} for the file
     * @param inSettings the value of the setting
     * @param file whose first line is the password; an empty path if there is none
     * @param inEnvironment null or empty if the environment has none
     * @throws ConfigException if the file cannot be read or is empty
     */
    public static Secret find(String name, Secret inSettings, Path file, @Nullable String inEnvironment) {
        if (inEnvironment != null && !inEnvironment.isEmpty()) {
            return of(inEnvironment);
        }
        return file.toString().isEmpty() ? inSettings : of(firstLine(name + "-file", file));
    }

    private static String firstLine(String setting, Path file) {
        try {
            String line = TextFile.decode(Files.readAllBytes(file))
                    .lines()
                    .findFirst()
                    .orElse("");
            if (!line.isEmpty()) {
                warnOfBlank(file, "begins", line.codePointAt(0));
                warnOfBlank(file, "ends", line.codePointBefore(line.length()));
                return line;
            }
        } catch (IOException e) {
            throw new ConfigException(
                    setting, "cannot be read: " + file + "; allowed: a readable file in UTF-8 with the password");
        }
        throw new ConfigException(setting, file + " has an empty first line; allowed: a file with the password");
    }

    /** The blank stays: clients may have this password already. */
    private static void warnOfBlank(Path file, String where, int character) {
        if (Character.isWhitespace(character) || TextFile.isInvisible(character)) {
            LoggerFactory.getLogger(Secret.class)
                    .warn(
                            "the password in {} {} with {}, which is a part of it",
                            file,
                            where,
                            TextFile.describe(character));
        }
    }

    /** Returns whether there is no password. */
    public boolean isEmpty() {
        return value.isEmpty();
    }

    /** Returns the password. Do not put it into a text that others can see. */
    public String reveal() {
        return value;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Secret secret && value.equals(secret.value);
    }

    @Override
    public int hashCode() {
        return Objects.hashCode(value);
    }

    /** Returns whether there is a password, and not the password. */
    @Override
    public String toString() {
        return value.isEmpty() ? "" : "(hidden)";
    }
}
