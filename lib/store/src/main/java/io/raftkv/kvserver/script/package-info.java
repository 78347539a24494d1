/** Lua scripts: what a shard stores of them, and how one runs. */
@NullMarked
package io.raftkv.kvserver.script;

import org.jspecify.annotations.NullMarked;
