/** Saves the data of a cluster as files, in a folder or in S3, and restores them. */
@NullMarked
package io.raftkv.transfer.backup;

import org.jspecify.annotations.NullMarked;
