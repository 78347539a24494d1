/** What a KV server needs from the node around it. The module cli implements it. */
@NullMarked
package io.raftkv.node;

import org.jspecify.annotations.NullMarked;
