/**
 * An interpreter of Lua 5.1 for scripts that every replica executes. {@link io.raftkv.lua.LuaRun} shows how to run one.
 *
 * <p>A script has the same result, and counts the same steps and bytes, on each machine.
 *
 * <ol>
 *   <li>{@code Lexer}, {@code Parser} and {@code CodeGenerator} compile the text.
 *   <li>{@code Interpreter} executes the instructions. {@code Operations} has metamethods and conversions.
 *   <li>A {@code LuaCall} on the heap has the registers of a function. So a coroutine needs no thread, and the depth of a script does not depend
 *       on the stack of Java.
 *   <li>{@code Budget} counts steps, also in the libraries, and {@code LiveBytes} the reachable values. No script can catch {@code LuaLimitExceeded}.
 * </ol>
 *
 * <p>The tests compare generated programs with lua5.1 and redis-server.
 */
@NullMarked
package io.raftkv.lua;

import org.jspecify.annotations.NullMarked;
