package io.raftkv.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Describes one setting at its record component. The Java type of the component decides which texts are allowed.
 * {@link ConfigTable} derives everything else: file formats, checks, defaults, command-line options, {@code CONFIG} and the
 * reference page. The settings of RaftKV may also have {@code @In} for a unit, {@code @RedisName} and {@code @Changeable}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Setting {
    /** Describes the setting on the reference page and in the help. Other settings are named in backticks. */
    String text();

    /** Returns the name in files. Empty: the name of the component. */
    String name() default "";

    /** Returns the default as it would stand in a file. Empty: the default is derived, or the setting is required. */
    String defaultValue() default "";

    /** Describes a default that follows from other settings. {@link ConfigTable} holds the function that computes it. */
    String derived() default "";

    /** Returns whether the setting may be absent. Its value is an empty text, an empty path or {@link Secret#NONE} then. */
    boolean optional() default false;

    /** Returns the smallest allowed whole number. */
    int min() default 0;

    /** Returns the largest allowed whole number. */
    int max() default Integer.MAX_VALUE;
}
