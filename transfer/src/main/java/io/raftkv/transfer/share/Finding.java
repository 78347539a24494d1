package io.raftkv.transfer.share;

/**
 * Commands of one kind that a shared database would refuse.
 *
 * @param command such as {@code RENAME in MULTI}
 * @param example the beginning of the first one, in printable ASCII
 * @param reason with the way out
 */
public record Finding(String command, long count, String example, String reason) {}
