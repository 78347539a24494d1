/**
 * Reads the configuration of Redis: its files, and the options of {@code redis-server}.
 */
@NullMarked
package io.raftkv.cli.conf;

import org.jspecify.annotations.NullMarked;
