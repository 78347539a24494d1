package io.raftkv.net;

import io.netty.channel.ChannelConfig;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;

/**
 * Lets a listener accept several connections in one iteration of its loop. With epoll, Netty 4.2 accepts only one. On a busy loop, the last client of a
 * new pool then waits for seconds.
 */
final class AcceptBatches extends DefaultMaxMessagesRecvByteBufAllocator {
    /** As with NIO. */
    static final int SIZE = 16;

    @Override
    @SuppressWarnings("deprecation") // Netty has no other way.
    public Handle newHandle() {
        return new MaxMessageHandle() {
            private UncheckedBooleanSupplier isAccepting = UncheckedBooleanSupplier.FALSE_SUPPLIER;
            private int accepted;

            @Override
            public void reset(ChannelConfig config) {
                super.reset(config);
                isAccepting = config::isAutoRead;
                accepted = 0;
            }

            @Override
            public int guess() {
                return 0;
            }

            @Override
            public boolean continueReading(UncheckedBooleanSupplier hasMoreBytes) {
                return isAccepting.get() && ++accepted < SIZE;
            }
        };
    }
}
