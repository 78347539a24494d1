package io.raftkv.service;

import io.raftkv.config.Internal;

/**
 * A row of {@code raftkv service status}.
 *
 * @param oldestInLog the oldest version of the codecs that a command in the member's log may have; 0 if there is no command, or if
 *     it is unreachable. All members must {@linkplain RaftService.Builder#alsoAccept accept} this version
 */
@Internal
public record StatusRow(MemberStatus member, int oldestInLog) {}
