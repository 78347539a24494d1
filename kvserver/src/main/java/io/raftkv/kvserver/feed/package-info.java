/**
 * The commands of the change feed, at the server of the client (docs/adr/0039).
 *
 * <p>{@link io.raftkv.kvserver.feed.PageAssembly} joins the feeds of all shards into one page. A reader with nothing to read waits in {@link
 * io.raftkv.kvserver.feed.FeedWatch}. Only the cursor has the state of a reader, so each call may go to another server.
 */
@NullMarked
package io.raftkv.kvserver.feed;

import org.jspecify.annotations.NullMarked;
