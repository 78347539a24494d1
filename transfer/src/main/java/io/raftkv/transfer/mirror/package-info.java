/**
 * Keeps another server equal to the cluster, and switches to it.
 *
 * <p>{@code Mirror} takes a cursor of the change feed, copies all keys, and then applies the feed. Each record has the whole state of its key, so
 * a record may be applied twice. The cursor is stored at the target, behind the writes that it covers ({@code Marker}). So each failure has the
 * same remedy: connect again, and continue from that cursor.
 *
 * <p>The target may be the last good copy. So a new copy needs a proof of the source's history, and deletes last ({@code FullCopy}). Large and
 * refused keys wait in the {@code Lane}, and delay no others. {@code Standby} works without the source.
 */
@NullMarked
package io.raftkv.transfer.mirror;

import org.jspecify.annotations.NullMarked;
