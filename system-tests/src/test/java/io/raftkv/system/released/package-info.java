/**
 * Checks the present build against what releases have left in {@code src/test/released}: data folders, backups, jars, and lists of
 * flags, settings and routes. {@link io.raftkv.system.released.RecordReleaseIT} writes these files, once for each release.
 */
package io.raftkv.system.released;
