/**
 * An interpreter of Lua 5.1 for scripts that every replica executes. {@link io.raftkv.lua.LuaRun} shows how to run one.
 */
@NullMarked
package io.raftkv.lua;

import org.jspecify.annotations.NullMarked;
