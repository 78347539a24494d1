/** The commands that run Lua scripts, and the commands and rights that a script has. */
@NullMarked
package io.raftkv.kvserver.command.script;

import org.jspecify.annotations.NullMarked;
