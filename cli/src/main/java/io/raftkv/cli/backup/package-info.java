/**
 * {@code raftkv backup}, {@code restore} and {@code export}: the data of a cluster as files, in a folder or in S3.
 */
@NullMarked
package io.raftkv.cli.backup;

import org.jspecify.annotations.NullMarked;
