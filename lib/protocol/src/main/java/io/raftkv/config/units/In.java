package io.raftkv.config.units;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Names the unit of a setting that is a whole number. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface In {
    Unit value();

    /** Returns the largest value of a {@code long} setting, such as {@code 365d}. Empty: the {@code max} of the setting. */
    String max() default "";
}
