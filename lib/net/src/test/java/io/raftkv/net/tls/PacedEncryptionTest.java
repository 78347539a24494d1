package io.raftkv.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PacedEncryptionTest {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final FakeTls tls = new FakeTls();

    /** Stands for the handler of TLS and the socket below it. */
    private static final class FakeTls extends ChannelOutboundHandlerAdapter {
        final ByteArrayOutputStream encrypted = new ByteArrayOutputStream();
        boolean acceptsAtOnce;
        boolean endedInOrder;
        ChannelPromise unsent;

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            assertThat(unsent).isNull();
            ByteBuf record = (ByteBuf) message;
            encrypted.writeBytes(ByteBufUtil.getBytes(record));
            record.release();
            unsent = promise;
            if (acceptsAtOnce) {
                accept();
            }
        }

        void accept() {
            ChannelPromise promise = unsent;
            unsent = null;
            if (promise != null) {
                promise.setSuccess();
            }
        }

        @Override
        public void close(ChannelHandlerContext context, ChannelPromise promise) {
            endedInOrder = true;
            context.close(promise);
        }
    }

    PacedEncryptionTest() {
        channel.pipeline().addLast(tls, new PacedEncryption(channel));
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private static ByteBuf direct(int bytes) {
        return Unpooled.directBuffer(bytes).writeZero(bytes);
    }

    private long pending() {
        return channel.unsafe().outboundBuffer().totalPendingWriteBytes();
    }

    @Test
    void aClientThatDoesNotReadGetsOneRecordEncrypted() {
        ChannelFuture sent = channel.writeAndFlush(direct(1 << 20));
        assertThat(tls.encrypted.size()).isEqualTo(16 << 10);
        assertThat(channel.isWritable()).isFalse();

        while (!sent.isDone()) {
            assertThat(pending() + ServerTls.encryptedOfUnfinished(channel)).isEqualTo(1 << 20);
            tls.accept();
        }
        assertThat(tls.encrypted.size()).isEqualTo(1 << 20);
        assertThat(pending() + ServerTls.encryptedOfUnfinished(channel)).isZero();
    }

    @Test
    void allOutputKeepsItsOrderAlsoIfListenersWrite() {
        Random random = new Random(1);
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        List<ChannelFuture> writes = new ArrayList<>();
        Runnable write = () -> {
            byte[] bytes = new byte[random.nextInt(1 << random.nextInt(17))];
            random.nextBytes(bytes);
            written.writeBytes(bytes);
            writes.add(channel.writeAndFlush(
                    (random.nextBoolean() ? Unpooled.directBuffer() : Unpooled.buffer()).writeBytes(bytes)));
        };

        for (int i = 0; i < 300; i++) {
            tls.acceptsAtOnce = random.nextInt(4) == 0;
            write.run();
            writes.get(writes.size() - 1).addListener(sent -> write.run());
            tls.accept();
        }
        tls.acceptsAtOnce = true;
        tls.accept();

        assertThat(writes).hasSize(600).allMatch(ChannelFuture::isSuccess);
        assertThat(tls.encrypted.toByteArray()).isEqualTo(written.toByteArray());
        channel.close();
        assertThat(tls.endedInOrder).isTrue();
    }

    @Test
    void aCloseDropsUnreadOutputWithoutEncryptingIt() {
        ByteBuf message = direct(1 << 20);
        ChannelFuture sent = channel.writeAndFlush(message);

        channel.close();

        assertThat(sent.cause()).isInstanceOf(IOException.class);
        assertThat(message.refCnt()).isZero();
        assertThat(tls.encrypted.size()).isEqualTo(16 << 10);
        assertThat(tls.endedInOrder).isFalse();
    }

    @Test
    void aFailureOfAWriteWithoutAPromiseReachesTheHandlers() {
        channel.writeAndFlush(direct(1 << 20), channel.voidPromise());

        tls.unsent.setFailure(new IOException("broken"));

        assertThatThrownBy(channel::checkException).hasMessage("broken");
        assertThat(pending()).isZero();
    }
}
