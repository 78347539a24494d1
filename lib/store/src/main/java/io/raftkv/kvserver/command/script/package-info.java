/** Lua scripts: what a shard stores of them, and how they use commands. */
@NullMarked
package io.raftkv.kvserver.command.script;

import org.jspecify.annotations.NullMarked;
