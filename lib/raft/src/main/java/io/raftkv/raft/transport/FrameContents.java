package io.raftkv.raft.transport;

import io.raftkv.raft.core.Message.Envelope;

/** Receives the contents of a frame from {@link FrameCodec}. */
public interface FrameContents {
    /** The wall clock of the sender when the frame was encoded, in milliseconds. Called first. */
    default void wallClock(long ms) {}

    /** A message. Its entries share the memory of the frame. */
    void message(Envelope envelope);

    /** A heartbeat of the server, see {@link FrameCodec#encodeServerHeartbeat}. */
    default void serverHeartbeat(long bootId) {}

    /** A handshake message, see {@link FrameCodec#encode(long, BootMessage)}. */
    default void bootMessage(BootMessage message) {}
}
