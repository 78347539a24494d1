package io.raftkv.resp;

import io.netty.channel.Channel;
import java.util.function.Consumer;

/** A second protocol on the server's port, recognised by the first byte of a connection. */
record OtherProtocol(byte firstByte, Consumer<Channel> installer) {}
