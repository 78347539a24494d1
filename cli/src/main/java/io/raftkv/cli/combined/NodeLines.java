package io.raftkv.cli.combined;

import io.raftkv.config.Secret;
import io.raftkv.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The part of a node's configuration that concerns the whole cluster.
 *
 * <p>Threads: immutable.
 *
 * @param reload reads the users again; null without an ACL file that can be read twice
 */
record NodeLines(
        FileSettings settings, FileUsers users, @Nullable Supplier<FileUsers> reload) {
    static final NodeLines NONE = new NodeLines(FileSettings.NONE, FileUsers.NONE, null);

    static NodeLines of(NodeSettings settings, ServerConfig server, FileUsers users, Secret password) {
        Path file = settings.path(NodeOption.ACLFILE);
        return new NodeLines(
                FileSettings.of(settings, server),
                users,
                file != null && Files.isRegularFile(file) ? () -> FileUsers.of(settings, password) : null);
    }
}
