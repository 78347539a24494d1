/** Texts for and from operators: numbers, failures, and arguments and replies in the form of redis-cli. */
@NullMarked
package io.raftkv.transfer.text;

import org.jspecify.annotations.NullMarked;
