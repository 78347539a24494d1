/** Local files that are replaced in one step, or deleted after use. */
@NullMarked
package io.raftkv.transfer.file;

import org.jspecify.annotations.NullMarked;
