/**
 * The settings of the coordinator, the KV server and the clients.
 *
 * <p>Each setting is declared once: as a component of a configuration record, with the annotation {@link
 * io.raftkv.config.Setting}. {@link io.raftkv.config.ConfigTable} derives from it how XML and YAML files are read, the range
 * checks and defaults, the options of the command line, {@code CONFIG}, and the reference page {@code config/REFERENCE.md}.
 * Unknown and repeated settings are errors.
 *
 * <p>Threads: immutable, or confined to the thread that reads the configuration.
 */
@NullMarked
package io.raftkv.config;

import org.jspecify.annotations.NullMarked;
