package io.raftkv.net;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoopGroup;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Unix socket at which a server listens.
 *
 * <p>Threads: immutable. The methods that use the file block.
 *
 * @param mode the permissions, as for {@code chmod}; 0 leaves them to the umask
 * @param group of the file; null for the default
 */
public record UnixSocket(Path path, int mode, @Nullable GroupPrincipal group) {
    private static final Logger LOG = LoggerFactory.getLogger(UnixSocket.class);
    private static final AttributeKey<UnixDomainSocketAddress> ADDRESS =
            AttributeKey.valueOf(UnixSocket.class, "address");

    /** The limit of Java on Linux. */
    private static final int MAX_PATH_BYTES = 106;

    /** {@code S_IFMT} and {@code S_IFSOCK} of inode(7). */
    private static final int TYPE_BITS = 0xf000;

    private static final int SOCKET_TYPE = 0xc000;

    /** Returns the socket at which a connection was accepted; null for any other connection. */
    public static @Nullable UnixDomainSocketAddress addressOf(Channel accepted) {
        return accepted.hasAttr(ADDRESS) ? accepted.attr(ADDRESS).get() : null;
    }

    /** Throws unless this process can listen here. The socket of a process that has ended is no obstacle. */
    public void requireFree() throws IOException {
        Path folder = path.toAbsolutePath().resolveSibling("");
        if (isTooLong(path) || isTooLong(temporaryPath())) {
            throw failure("the path is too long for a socket; choose a shorter one");
        } else if (!Files.isDirectory(folder) || !Files.isWritable(folder)) {
            throw failure("this user cannot write to " + folder + "; create that folder, or check its permissions");
        } else if (!Files.exists(path)) {
            return;
        } else if (((int) Files.getAttribute(path, "unix:mode") & TYPE_BITS) != SOCKET_TYPE) {
            throw failure("it exists, and is no socket; choose another path");
        } else if (isInUse()) {
            throw failure("another program listens there; stop it, or choose another path");
        }
    }

    private static boolean isTooLong(Path file) {
        return file.toString().getBytes(StandardCharsets.UTF_8).length > MAX_PATH_BYTES;
    }

    private boolean isInUse() throws IOException {
        try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            probe.configureBlocking(false);
            probe.connect(UnixDomainSocketAddress.of(path));
            return true;
        } catch (ConnectException stale) {
            return false;
        } catch (SocketException e) {
            throw failure(e.getMessage() + "; delete the file if no program listens there");
        }
    }

    private Path temporaryPath() {
        return path.resolveSibling(
                        "." + Integer.toHexString(ThreadLocalRandom.current().nextInt(1 << 20, 1 << 24)))
                .resolve("s");
    }

    /**
     * Listens until the returned channel is closed, which deletes the file. The socket begins in a private folder, so no client can connect
     * before it has its permissions.
     *
     * @param bootstrap without the class of the socket
     */
    public Channel listen(ServerBootstrap bootstrap, EventLoopGroup loops) throws IOException {
        requireFree();
        Path temporary = temporaryPath();
        Path folder = Files.createDirectory(
                temporary.resolveSibling(""),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        ChannelFuture bound = IoType.of(loops)
                .bind(bootstrap.childAttr(ADDRESS, UnixDomainSocketAddress.of(path)), temporary)
                .awaitUninterruptibly();
        try {
            if (!bound.isSuccess()) {
                throw failure(SocketIo.reason(bound.cause()));
            }
            publish(temporary);
            bound.channel().closeFuture().addListener(closed -> delete(path));
            return bound.channel();
        } catch (IOException e) {
            bound.channel().close();
            throw e;
        } finally {
            delete(temporary);
            delete(folder);
        }
    }

    private void publish(Path temporary) throws IOException {
        try {
            if (group != null) {
                Files.setAttribute(temporary, "posix:group", group);
            }
            if (mode != 0) {
                Files.setAttribute(temporary, "unix:mode", mode);
            }
            Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException e) {
            throw failure(
                    e.getMessage() + "; this user must be in the group of the socket, and own an older file there");
        }
    }

    private static void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.warn("could not delete {}: {}", file, e.toString());
        }
    }

    private IOException failure(String reason) {
        return new IOException("cannot listen on " + path + ": " + reason);
    }
}
