/**
 * Reads sizes and times, for files, options and {@code CONFIG SET}. Internal: the classes are public only for the other modules.
 *
 * <p>A replicated state machine must not use them, because they may accept more in a later release. Send it plain numbers.
 *
 * <p>Threads: any; no state.
 */
@NullMarked
package io.raftkv.config.units;

import org.jspecify.annotations.NullMarked;
